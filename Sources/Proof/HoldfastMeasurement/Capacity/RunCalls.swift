package import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
package import HoldfastRuntime
import HoldfastTerminal
import HoldfastWorkflows

/// Runs of a workflow as the work of a search.
package struct RunCalls: QueuedLoad {
    package private(set) var traits: LoadTraits
    package let idPrefix: String
    package private(set) var shared: SharedStore?
    private let runs: AgentRuns
    private let workflow: String
    private let inputs: [String]

    private init(_ workflow: String, inputs: [String], on runs: AgentRuns, _ description: String) {
        self.workflow = workflow
        self.inputs = inputs
        self.runs = runs
        idPrefix = "bench-\(runs.client.runtime.randomHex(bytes: 6))-"
        traits = LoadTraits(.runs, description)
        // The start, the worker's take, its claim of the run, and the end.
        traits.roundTrips = 4
    }

    /// The user's workflow, for the user's workers.
    package init(_ workflow: String, _ calls: CallList, on runs: AgentRuns) throws {
        self.init(workflow, inputs: try calls.inputs(), on: runs, "the workflow \(workflow)")
        traits.calls = inputs.count
        shared = SharedStore(runs.client, keys: runs.keys, followsJobs: false)
    }

    /// Calls `body` with runs whose steps do nothing, and with a worker for them in this process.
    package static func with<Value: Sendable>(
        slots: Int, over links: BenchServers.Links, _ body: @escaping @Sendable (RunCalls) async throws -> Value
    ) async throws -> Value {
        try await links.withLocks { locks in
            try await links.withOwnKeys { producer, consumer, keys in
                var served = AgentRuns(consumer, keys: keys)
                served.witness = EffectWitness(locks: locks, lifetime: .seconds(60))
                var load = RunCalls(
                    RunLoad.workflow.name, inputs: ["\(RunLoad.steps)"], on: AgentRuns(producer, keys: keys),
                    "runs of \(RunLoad.steps) empty steps, on a worker with \(slots.counted("slot")) in this process")
                load.traits.roundTrips += RunLoad.steps * (links.nodes.isEmpty ? 1 : 2)
                return try await RunLoad.worker(for: served, slots: slots).run(while: { [load] in try await body(load) }
                )
            }
        }
    }

    package func begin(_ number: Int, as caller: Int) async throws -> OperationOutcome? {
        try await runs.start(workflow, inputs[number % inputs.count], id: idPrefix + "\(number)")
        return nil
    }

    package func outcome(of number: Int, accepted: Instant) async throws -> OperationOutcome? {
        let id = idPrefix + "\(number)"
        guard let run = try await runs.info(id) else { return .failed(reason: "its record has vanished") }
        guard run.status.isOver else {
            if let advice = AgentRuns.advice(onUnserved: await runs.unserved(among: [run])) {
                return .failed(reason: advice)
            }
            return try await runs.misfit(of: id).map {
                .failed(reason: "the run is parked until its code is repaired: \($0)")
            }
        }
        guard run.status == .completed, let began = try await beginning(of: id) else {
            let reason = try await runs.end(of: id)?.reason.prefix { !$0.isNewline } ?? ""
            return .failed(reason: "the run is \(run.status.rawValue): \(reason)")
        }
        return OperationOutcome(accepted: accepted, at: run.created, began: began, ended: run.updated)
    }

    /// When a worker first took the run.
    private func beginning(of run: String) async throws -> WallTime? {
        for entry in try await runs.entries(of: run, limit: 4) { if case .begun = entry.event { return entry.at } }
        return nil
    }

    /// A run that has begun is not cancelled, because that would undo its steps.
    package func remove(_ number: Int) async throws -> Bool {
        let id = idPrefix + "\(number)"
        return try await Audit.$isRecording.withValue(false) {
            guard let run = try await runs.info(id) else { return true }
            if run.status.isOver {
                try await runs.delete(id)
                return true
            }
            if try await beginning(of: id) == nil { try await runs.cancel(id, reason: "the benchmark has ended") }
            return false
        }
    }
}
