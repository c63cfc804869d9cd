import HoldfastRedis
import HoldfastRuntime

/// Frees a thread for a new message of a web page, as its ``ThreadOccupant`` allows.
package struct ThreadHandover: Sendable {
    /// Neither the end of a lease nor the question of a child writes to the journal.
    private static let lookInterval = Duration.seconds(1)

    private let runs: AgentRuns
    private let agent: String
    private let person: String

    package init(_ runs: AgentRuns, for agent: String, by person: String) {
        self.runs = runs
        self.agent = agent
        self.person = person
    }

    /// Waits until the thread's active run has ended or was cancelled, or until the caller must act.
    /// - Returns: nil if the caller can start its run again. Never `wait` or `cancel`.
    package func makeWay(past run: String) async throws -> ThreadOccupant.Action? {
        do {
            guard case .created(let request)? = try await runs.entries(of: run, limit: 1).first?.event else {
                throw RunError.damaged("the journal of the run \(run) has no beginning")
            }
            return try await makeWay(past: run, request)
        } catch RunError.notFound {
            return nil
        }
    }

    private func makeWay(past run: String, _ request: RunRequest) async throws -> ThreadOccupant.Action? {
        let store: RunStore = try await runs.store.holding(run)
        var earlier: ThreadOccupant?
        while let record = try await store.record(of: run), let attendance = try await store.attendance(of: run) {
            if attendance.isUnattended, try await runs.awaitEnd(ofBlocking: run) { break }
            let approvals: [RunApproval] =
                record.status == .waiting ? try await runs.approvals(of: run, limit: 1000) : []
            let occupant = ThreadOccupant(
                run, request, record.status, questions: approvals.map(\.question),
                isUnattended: attendance.isUnattended, for: agent)
            switch occupant.action(after: earlier) {
            case .wait: try await awaitChange(of: run, after: record.entries)
            case .cancel:
                let reason: String = "its user has sent another message in place of an approval"
                try await runs.cancel(run, reason: reason, by: person, isDeliberate: false)
                return nil
            case let action: return action
            }
            earlier = occupant
        }
        return nil
    }

    private func awaitChange(of run: String, after entry: Int) async throws {
        let runtime: any Runtime = runs.client.runtime
        let raced: Raced<Result<Void, any Error>> = await runtime.race(
            until: runtime.now.advanced(by: Self.lookInterval)
        ) {
            do {
                try await runs.follow(run, after: entry) { if case .waiting = $0.event { false } else { true } }
                return .success(())
            } catch {
                return .failure(error)
            }
        }
        try Task.checkCancellation()
        if !raced.isLate { try raced.value.get() }
    }
}
