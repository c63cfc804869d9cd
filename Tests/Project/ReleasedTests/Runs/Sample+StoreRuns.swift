import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import TestWorld
import Testing

/// Makes the runs of ``SampleRun/all``.
extension Sample {
    /// Leaves every run in its stored state, and keeps a copy of the store at the moment when its worker is in the
    /// middle of calls. ``returnToCrash(in:)`` makes that copy the sample's store.
    /// - Parameter body: Called at that moment.
    mutating func storeRuns(_ body: (Sample) async throws -> Void) async throws {
        memo.runs = SampleRun.all.map(\.id)
        let worker = SampleWorker(sample: self, isFirst: true)
        try await worker.serve(["agents"]) {
            try await storeRunsThatWereExecuted(worker)
            try await JobAdministration(store).pause(.agents)
            try await storeQueuedRuns(worker.runs)
            for run in SampleRun.all { try await expect(run.id, is: run.stored) }
            // From here on, the file has every write that the store has answered.
            _ = try await store.send(RedisCommand("CONFIG", "SET", "appendfsync", "always"))
            _ = try await store.send(RedisCommand("SET", "crash", "now"))
            try FileManager.default.copyItem(atPath: Self.data(in: directory), toPath: "\(directory)/crash")
            try await body(self)
        }
    }

    /// Forgets what the worker wrote while it stopped, as if it had been killed. The servers must have stopped.
    static func returnToCrash(in directory: String) throws {
        try FileManager.default.removeItem(atPath: data(in: directory))
        try FileManager.default.moveItem(atPath: "\(directory)/crash", toPath: data(in: directory))
    }

    func expect(_ run: String, is status: RunStatus) async throws {
        let found = try await AgentRuns(store).info(run)?.status
        #expect(found == status, "the run \(run)")
    }

    private static func data(in directory: String) -> String { "\(directory)/cluster/store-1/data" }

    /// These runs wait for a person before they get their stored state.
    private static let interrupted = ["cancelled", "cancelling", "approved"]

    private func storeRunsThatWereExecuted(_ worker: SampleWorker) async throws {
        let runs = worker.runs
        for run in SampleRun.all where run.stored != .queued || Self.interrupted.contains(run.id) {
            try await start(run)
            try await wait(for: run.id, toBe: Self.interrupted.contains(run.id) ? .waiting : run.stored)
        }
        try await runs.cancel("cancelled", reason: "a mistake", by: "ann")
        try await wait(for: "cancelled", toBe: .cancelled)
        let crashes = SampleRun.all.count { $0.stored == .running }
        await worker.stuck.wait { $0.count == crashes }
        // The calls before and beside the crash have their results in the journal.
        for (run, count) in ["crashed-turn": 1, "crashed-model": 1, "steps-crashed-turn": 2, "graph-crashed": 1] {
            try await eventually {
                try await runs.entries(of: run).count { if case .ended = $0.event { true } else { false } } == count
            }
        }
    }

    private func storeQueuedRuns(_ runs: AgentRuns) async throws {
        for run in SampleRun.all where run.stored == .queued && !Self.interrupted.contains(run.id) {
            try await start(run)
        }
        try await runs.start(runs.fork("completed", at: 1, saying: "write").request, id: "fork")
        try await runs.decide("approved:2:0", RunDecision(.approve(arguments: ["input": "half"]), by: "ann"))
        try await runs.say("Hurry.", to: "approved", by: "ann")
        try await runs.cancel("cancelling", reason: "a mistake", by: "ann")
    }

    /// - Returns: whether the run is new.
    @discardableResult func start(_ run: SampleRun) async throws -> Bool {
        guard let plan = run.plan else { return false }
        return try await AgentRuns(store).start(run.agent, plan, id: run.id, thread: run.thread, policy: .queue).isNew
    }

    private func wait(for run: String, toBe status: RunStatus) async throws {
        let runs = AgentRuns(store)
        try await eventually {
            let found = try await runs.info(run)?.status
            return found == status || found?.isOver == true
        }
    }
}
