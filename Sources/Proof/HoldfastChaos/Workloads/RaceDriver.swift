import HoldfastAgents
import HoldfastHistory
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Starts durable runs of agents that change the same records, answers their questions, and lets the records and the
/// journals testify.
final class RaceDriver: WorkloadDriver {
    /// Each run makes one change with each of them.
    private static let writers: [String] = [RaceWork.keyedWriter, RaceWork.unprotectedWriter]

    private let seed: UInt64
    private let backlog: Int
    private let records: [String]
    private let store: RedisClient
    private let runs: AgentRuns
    private let file: RecordFile
    private let history: HistoryWriter
    private let runtime: any Runtime
    private let asked: Mutex<Int> = Mutex(0)

    /// - Parameter directory: The run's.
    init(
        _ workload: Workload, seed: UInt64, store: ChaosStore, directory: String, history: HistoryWriter,
        runtime: any Runtime
    ) throws {
        (self.seed, self.history, self.runtime) = (seed, history, runtime)
        backlog = workload.backlog
        records = (1...workload.keys).map { "record-\($0)" }
        file = try RecordFile(in: directory)
        self.store = try store.client(scripts: JobScripts.all, runtime: runtime)
        runs = AgentRuns(self.store)
    }

    private var person: CarefulPerson {
        CarefulPerson(runs: runs, effects: effects, history: history) { [file] in try file.isWriting($0) }
    }

    @Sendable private func effects() throws -> [OutsideEffects.Effect] { try file.content().applied.map(\.effect) }

    /// The number of runs that have made all their changes.
    private func finished() throws -> Int {
        Dictionary(grouping: try file.content().applied, by: \.effect.run).count { $1.count >= Self.writers.count }
    }

    func prepare() async throws {}

    func produce(until deadline: Instant) async throws {
        while runtime.now < deadline {
            // The queue does not show the runs that wait for an open write.
            let open: Int = try asked.withLock { $0 } - finished()
            for _ in 0..<max(0, backlog - open) { try await ask() }
            try await runtime.untilAnswered(person.answer)
            try await runtime.sleep(for: .milliseconds(100))
        }
    }

    private static func name(_ number: Int) -> String { "edit-\(number)" }

    private func ask() async throws {
        let number: Int = asked.withLock { $0 }
        var random: SeededGenerator = SeededGenerator(seed: seed << 32 ^ UInt64(number))
        let own: [String] = Array(records.shuffled(using: &random).prefix(3))
        let changes: [RaceModel.Change] = Self.writers.shuffled(using: &random).map { tool in
            let parts: [String] = own.shuffled(using: &random)
            return RaceModel.Change(
                tool: tool, write: parts[0], also: parts[Int.random(in: 0...1, using: &random)], keep: parts[2])
        }
        let order: RaceModel.Order = RaceModel.Order(run: Self.name(number), changes: changes)
        let settings: JSONValue = try JSONValue(encoding: order)
        let given: HistoryWriter.Operation = history.begin(
            HistoryFunction.start, [.text(order.run), .number(Int64(changes.count))])
        _ = try await runtime.untilAnswered {
            try await runs.start(
                RaceWork.agent, "Edit \(own.joined(separator: ", ")).", id: order.run, settings: settings)
        }
        history.end(given, .ok)
        asked.withLock { $0 += 1 }
    }

    func isDone() async throws -> Bool {
        try await person.answer()
        return try await runs.list([.pending, .queued, .running, .waiting], limit: 1).isEmpty
    }

    func testify() async throws {
        // A history is ordered by time, and a writer may have been paused between its look at the clock and its write.
        var time: Instant = Instant(nanoseconds: 0)
        for line in try file.content().applied {
            time = max(time.advanced(by: .nanoseconds(1)), line.time)
            history.note(.witness, HistoryFunction.change, line.change.value, at: time)
        }
        let names: [String] = (0..<asked.withLock { $0 }).map(Self.name)
        try await RunWitness(runs: runs, effects: effects, history: history).testify(about: names)
    }

    func progress() async throws -> WorkloadProgress {
        WorkloadProgress(
            asked: asked.withLock { $0 }, applied: try finished(),
            waiting: try await runs.list([.pending, .queued, .running, .waiting], limit: 1000).count,
            failed: try await runs.list([.stopped, .failed, .cancelled], limit: 1000).count)
    }

    func close() async { await store.close() }
}
