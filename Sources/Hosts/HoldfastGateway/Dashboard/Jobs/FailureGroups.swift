import HoldfastCrypto
import HoldfastJobs

/// Failed jobs with the same reason. Numbers in it may differ: `no order 7` and `no order 8` are one reason.
struct FailureGroup: Sendable {
    let key: String
    let queue: String
    /// The newest first.
    var jobs: [JobAdministration.FailedJob]

    static func groups(_ failed: [JobAdministration.FailedJob], in queue: String) -> [FailureGroup] {
        var groups: [FailureGroup] = []
        var places: [String: Int] = [:]
        for job in failed {
            let key = key(of: job.reason)
            if let place = places[key] {
                groups[place].jobs.append(job)
            } else {
                places[key] = groups.count
                groups.append(FailureGroup(key: key, queue: queue, jobs: [job]))
            }
        }
        return groups
    }

    /// A digest of the reason without its words that have a digit. The reason itself may be empty, or have characters
    /// that a form would not send back.
    static func key(of reason: String) -> String {
        var (key, word) = ("", "")
        for character in reason.prefix(500) + "\n" {
            if character.isLetter || character.isNumber {
                word.append(character)
            } else {
                key += (word.contains(where: \.isNumber) ? "#" : word) + String(character)
                word = ""
            }
        }
        return SHA256.hex(of: key.utf8)
    }
}
