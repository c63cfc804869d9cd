package import HoldfastJobs
package import HoldfastLocks

/// The witness for work that a call starts elsewhere, and that must not happen twice. The run's own mark is not enough
/// there, because the store may keep the call and forget what became of its work.
package struct CallWitness: Sendable, Hashable {
    package let marks: WorkMarks
    let nodes: LockCluster

    /// Whether ``mark()`` has succeeded for this work.
    package func isMarked() async throws(LockError) -> Bool {
        var log: MarkLog = marks.log(on: nodes)
        return try await !log.append([]).isEmpty
    }

    package func mark() async throws(LockError) {
        var log: MarkLog = marks.log(on: nodes)
        _ = try await log.append(["sent"])
    }

    package static func == (left: CallWitness, right: CallWitness) -> Bool { left.marks == right.marks }

    package func hash(into hasher: inout Hasher) { hasher.combine(marks) }
}

/// Makes the witnesses for the work of one run's calls.
struct WorkWitness: Sendable {
    /// Tells the run from an earlier one with its id.
    let run: String
    let nodes: LockCluster
    let lifetime: Duration

    /// Each generation has its own marks, because a person has allowed it to repeat the one before.
    func witness(for call: ToolContext) -> CallWitness {
        let name: String = "\(run):\(call.step):\(call.index):\(call.generation)"
        return CallWitness(marks: WorkMarks(name, lifetime: lifetime), nodes: nodes)
    }
}
