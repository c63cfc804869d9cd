public import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime

/// A run under test did not come to the end that the test needs.
public struct StalledRun: Error, CustomStringConvertible {
    public let description: String
}

extension TestCluster {
    /// Answers a question of a run, as a person would.
    public typealias Person = @Sendable (RunQuestion) async throws -> RunDecision.Verdict

    /// Waits for the end of a run that a worker executes, and lets `person` answer its questions and its children's.
    /// A cluster with a clock skips the time in which the run only waits.
    /// - Throws: ``StalledRun`` if the run has a question and there is no person, or if it takes too long.
    public func end(of run: String, patience: Duration = .seconds(60), person: Person? = nil) async throws -> RunEnd {
        try await end(of: run, patience: patience, person: person, mayBeRepaired: true)
    }

    /// - Parameter mayBeRepaired: Whether a worker with other code may still come. If not, a parked run fails at once.
    func end(of run: String, patience: Duration, person: Person?, mayBeRepaired: Bool) async throws -> RunEnd {
        try await skippingWaits {
            try await awaitEnd(of: run, patience: patience, person: person, mayBeRepaired: mayBeRepaired)
        }
    }

    private func awaitEnd(of run: String, patience: Duration, person: Person?, mayBeRepaired: Bool) async throws
        -> RunEnd
    {
        let runtime: any Runtime = store.runtime
        let deadline: Instant = runtime.now.advanced(by: patience)
        while true {
            let info: RunInfo = try await runs.wait(for: run, patience: .milliseconds(50))
            if info.status.isOver, let end = try await runs.end(of: info.id) { return end }
            for approval in try await runs.approvals(of: run) {
                guard let person else {
                    throw StalledRun(
                        description: "the run asks about \(approval.question.tool): pass a person who answers")
                }
                try await runs.decide(approval.id, RunDecision(try await person(approval.question), by: "test"))
            }
            if !mayBeRepaired, let reason = try await runs.misfit(of: try await runs.parkedChild(of: run)?.id ?? run) {
                throw StalledRun(description: "the run is parked: \(reason)")
            }
            guard runtime.now < deadline else {
                let obstacle = try await runs.obstacle(of: run).map { ": \($0)" } ?? ""
                throw StalledRun(
                    description: "the run is still \(info.status.rawValue) after \(patience)\(obstacle)")
            }
        }
    }
}
