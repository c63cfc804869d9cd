import HoldfastCrypto
public import HoldfastValues

/// Names that are derived from the id of a run. The id may contain any character.
package enum RunNames {
    package static let longestID: Int = 200
    private static let stemPrefix: String = "run-"
    private static let stemDigits: Int = 12
    private static let keyedPrefix: String = "http-"
    private static let keyedDigits: Int = 32

    /// The beginning of the ids of a run's jobs: readable, and unique to the run.
    /// - Parameter salt: Makes another name with the same readable part.
    package static func stem(of run: String, salt: String = "") -> String {
        let readable: [UInt8] = run.unicodeScalars.prefix(40).map { scalar in
            switch scalar {
            case "a"..."z", "A"..."Z", "0"..."9", "_": UInt8(ascii: scalar)
            default: UInt8(ascii: "-")
            }
        }
        return "\(stemPrefix)\(String(decoding: readable, as: UTF8.self))-\(digest(run + salt).prefix(stemDigits))"
    }

    /// The id of the run or the job that a client starts under an idempotency key.
    package static func id(forKey key: String, of owner: String) -> String {
        keyedPrefix + digest("\(owner)\n\(key)").prefix(keyedDigits)
    }

    /// Whether Holdfast may derive this id from a run, from one of its calls, or from an idempotency key.
    package static func isDerived(id: String) -> Bool {
        isOfRun(id: id) || id.hasPrefix(keyedPrefix) && isHex(id.dropFirst(keyedPrefix.count), count: keyedDigits)
    }

    /// Whether an id is a ``stem(of:)``, perhaps with the one or two numbers that tell the jobs of a run apart. A
    /// letter beside a number says what the job is for.
    package static func isOfRun(id: String) -> Bool {
        guard id.hasPrefix(stemPrefix) else { return false }
        let parts: [Substring] = id.dropFirst(stemPrefix.count).split(separator: "-", omittingEmptySubsequences: false)
        for part in parts.dropFirst().suffix(3).reversed() {
            if isHex(part, count: stemDigits) { return true }
            guard part.contains(where: \.isNumber), part.allSatisfy({ $0.isNumber || "jtw".contains($0) }) else {
                break
            }
        }
        return false
    }

    /// Whether this is the queue of all runs, or one of its subqueues.
    package static func isOfRuns(queue: String) -> Bool {
        queue == QueueName.agents.text || queue.utf8.starts(with: "\(QueueName.agents)\(QueueName.subqueueMark)".utf8)
    }

    private static func isHex(_ text: Substring, count: Int) -> Bool {
        text.utf8.count == count && text.allSatisfy("0123456789abcdef".contains)
    }

    /// SHA-256 in hexadecimal digits.
    package static func digest(_ text: String) -> String { SHA256.hex(of: text.utf8) }
}

extension ToolContext {
    /// The id of the job that the call starts, or the `root_id` of its Celery task. A repeated call has the same.
    public var workName: String { RunNames.stem(of: idempotencyKey) }

    /// The id of the run that the call starts. The key of a run with a long id is too long to be an id itself.
    package var childID: String { Self.childID(ofCall: idempotencyKey) }

    package static func childID(ofCall key: String) -> String {
        key.utf8.count <= RunNames.longestID ? key : RunNames.stem(of: key)
    }

    /// The key as 64 hexadecimal digits.
    package var keyDigest: String { RunNames.digest(idempotencyKey) }

    /// The id of a Celery task. Workers remember a revoked id, and the backend its result, so a repetition needs
    /// another id.
    package static func taskID(_ workName: String, _ generation: Int) -> String {
        generation == 0 ? workName : "\(workName)-\(generation)"
    }

    /// The key of the note that a task was sent, which may also have its result.
    package static func taskNote(_ id: String) -> String { "holdfast:celery:\(id)" }
}

extension QueueName {
    /// The default of ``AgentRuns/queue``.
    // The name is a constant and valid.
    public static let agents = try! QueueName("agents")
}
