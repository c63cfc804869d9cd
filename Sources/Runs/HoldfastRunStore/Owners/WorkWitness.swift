import HoldfastLocks
import HoldfastValues

struct MarkedWork: CallWitness {
    let marks: WorkMarks
    let nodes: LockCluster

    func isMarked() async throws(LockError) -> Bool {
        var log: MarkLog = marks.log(on: nodes)
        return try await !log.append([]).isEmpty
    }

    func mark() async throws(LockError) {
        var log: MarkLog = marks.log(on: nodes)
        _ = try await log.append(["sent"])
    }
}

/// Makes the witnesses for the work of one run's calls.
package struct WorkWitness: Sendable {
    /// Tells the run from an earlier one with its id.
    package let run: String
    let nodes: LockCluster
    let lifetime: Duration

    /// Each generation has its own marks, because a person has allowed it to repeat the one before.
    package func witness(for call: ToolContext) -> any CallWitness {
        let name: String = "\(run):\(call.step):\(call.index):\(call.generation)"
        return MarkedWork(marks: WorkMarks(name, lifetime: lifetime), nodes: nodes)
    }
}
