import HoldfastRedis
import HoldfastValues

/// The answers of the nodes to a read of versions or to a claim, as a value.
struct VersionRound: Sendable {
    private struct Answer {
        let clock: ReadClock.Reading
        /// The node's reply about each name.
        let names: [[RedisReply]]
    }

    private let names: [LockName]
    private let claim: WriteClaim?
    private var replies: [Int: Answer] = [:]
    private(set) var outcomes: [NodeOutcome]
    /// The nodes that have neither answered nor failed.
    private(set) var silent: Set<Int>

    init(_ names: [LockName], claim: WriteClaim?, nodes: Int) {
        self.names = names
        self.claim = claim
        outcomes = Array(repeating: .noAnswer, count: nodes)
        silent = Set(0..<nodes)
    }

    var answers: Int { replies.count }

    mutating func receive(_ result: Result<RedisReply, RedisError>, from node: Int) {
        silent.remove(node)
        switch result {
        case .failure(let error): outcomes[node] = error.outcome == .answered ? .failed(error) : .unreachable(error)
        case .success(let reply):
            guard let parts = reply.array, parts.count == 5, let epoch = parts[1].text, let time = parts[2].integer,
                let floor = parts[3].integer, let found = parts[4].array?.compactMap(\.array),
                found.count == names.count, found.allSatisfy({ $0.count >= 4 })
            else { return outcomes[node] = .notAdmitted }
            replies[node] = Answer(clock: ReadClock.Reading(epoch: epoch, time: time, floor: floor), names: found)
            outcomes[node] = .granted(FencingToken(rawValue: 0))
        }
    }

    var states: NameStates {
        var states: NameStates = NameStates()
        var rivals: [String: WriteClaim] = [:]
        for (place, name) in names.enumerated() {
            states.versions[name] = version { $0[place][0].text ?? "" }
            states.ages[name] = NameAge(readings: outcomes.indices.map { age(at: place, on: $0) })
            let writers: [String] = replies.values.compactMap { $0.names[place][1].text }.filter { !$0.isEmpty }
            states.writers[name] = writers.first { writer in
                writers.count { $0 == writer } >= Quorum(nodes: outcomes.count).majority
            }
            for fields in replies.values.map({ $0.names[place].last?.array?.map { $0.text ?? "" } ?? [] }) {
                for index in stride(from: 0, to: fields.count - 1, by: 2) {
                    let (id, writes): (String, Bool) = (fields[index], fields[index + 1].hasPrefix("w"))
                    guard writes || claim?.names[name] == true else { continue }
                    rivals[id] = WriteClaim(
                        id: id, holder: String(decoding: fields[index + 1].utf8.dropFirst(), as: UTF8.self),
                        names: (rivals[id]?.names ?? [:]).merging([name: writes]) { $1 })
                }
            }
        }
        states.clock = ReadClock(outcomes.indices.map { replies[$0]?.clock })
        states.rivals = rivals.values.sorted { $0.id < $1.id }
        if let claim { states.afterWrite = version { _ in claim.id } }
        return states
    }

    private func version(_ stamp: ([[RedisReply]]) -> String) -> NameVersion {
        NameVersion(
            stamps: outcomes.indices.map { node in
                replies[node].map { NameVersion.stamp(stamp($0.names), in: $0.clock.epoch) } ?? ""
            })
    }

    private func age(at place: Int, on node: Int) -> ReadClock.Reading? {
        guard let answer = replies[node], answer.names[place][0].text?.isEmpty == false,
            let since = answer.names[place][2].integer, let floor = answer.names[place][3].integer
        else { return nil }
        return ReadClock.Reading(epoch: answer.clock.epoch, time: since, floor: floor)
    }
}
