import HoldfastAgents
import HoldfastJobs
package import HoldfastLocks
package import HoldfastRedis
import HoldfastWorkflows

/// Measures whole runs of a short workflow, from the call to the result. Its steps count as effects, and do nothing.
package struct RunLoad: Sendable {
    package enum Place: String, Sendable, CaseIterable, Encodable {
        /// The caller executes its run.
        case caller
        /// The caller starts a run and waits for its end. The worker is in this process, with its own connections.
        case worker
    }

    package struct Figures: Sendable {
        package let runs: Throughput
        /// The store's work for these runs.
        let store: ServerMeters?
        /// The longest time in which no run ended.
        let outage: Duration
    }

    package static let steps: Int = 3

    package let place: Place
    /// The number of callers. Each makes one run after another.
    package let callers: Int
    private let span: Duration

    package init(_ place: Place, callers: Int, for span: Duration) {
        self.place = place
        self.callers = callers
        self.span = span
    }

    package var name: String {
        let count: String = callers == 1 ? "one at a time" : "\(callers) at once"
        return place == .caller ? "in the caller, \(count)" : "on a worker, \(count)"
    }

    static let workflow: Workflow<Int, Int> = Workflow("bench-run") { run, steps in
        for _ in 0..<steps { _ = try await run.step("nothing", with: NoResult()) { _, _ in true } }
        return steps
    }

    /// The runs stay in the store, so use a temporary one.
    /// - Parameter locks: The lock nodes of the witness; nil to measure without it.
    /// - Throws: `RunError`, also if a run does not complete; `RedisError`, `JobsError`, `CancellationError`.
    package func run(on store: RedisConfiguration, locks: LockCluster?) async throws -> Figures {
        try await AgentRuns.with(store, locks: locks) { runs in
            if place == .caller { return try await measure(runs) }
            return try await AgentRuns.with(store, locks: locks) { served in
                let slots = max(WorkerConfiguration().concurrency, callers)
                return try await Self.worker(for: served, slots: slots).run(while: { try await measure(runs) })
            }
        }
    }

    static func worker(for runs: AgentRuns, slots: Int) throws -> Worker {
        var handlers: HandlerRegistry = HandlerRegistry()
        handlers.isGuest = true
        runs.serve(in: &handlers, workflows: Self.workflow)
        return try Worker.measured(runs.queue, runs.client, handlers, keys: runs.keys) { $0.concurrency = slots }
    }

    private func measure(_ runs: AgentRuns) async throws -> Figures {
        // The first run opens the connections, and waits for the worker to start.
        try await complete(runs)
        let before: ServerMeters? = try await ServerMeters(runs.client)
        let progress = ProgressLog(runs.client.runtime)
        let throughput: Throughput = try await .closedLoop(callers: callers, for: span) { _, _ in
            try await complete(runs)
            progress.advance()
        }
        let outage = progress.longestOutage()
        guard let before, let after = try await ServerMeters(runs.client) else {
            return Figures(runs: throughput, store: nil, outage: outage)
        }
        return Figures(runs: throughput, store: after - before, outage: outage)
    }

    private func complete(_ runs: AgentRuns) async throws {
        let info: RunInfo =
            switch place {
            case .caller: try await runs.run(Self.workflow, Self.steps)
            case .worker: try await runs.wait(for: runs.start(Self.workflow, Self.steps).id, patience: .seconds(60))
            }
        // A run that fails is fast, and would pass for a good result.
        guard info.status == .completed else {
            throw RunError.wrongState("a measured run did not complete: it is \(info.status.rawValue)")
        }
    }
}
