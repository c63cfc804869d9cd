import HoldfastAgents
import HoldfastHistory
import HoldfastJobs
import HoldfastRedis
import HoldfastResources
import HoldfastRuntime
import Synchronization

/// Starts durable runs of agents that move credits, answers their questions, and lets the ledger, the journals and the
/// outside parties testify.
final class AgentDriver: WorkloadDriver {
    private static let creditsPerAccount: Int64 = 100_000

    private let seed: UInt64
    private let backlog: Int
    private let store: RedisClient
    private let ledger: Ledger
    private let runs: AgentRuns
    private let outside: OutsideEffects
    private let history: HistoryWriter
    private let runtime: any Runtime
    private let initial: [String: Int64]
    private let storeForgets: Bool
    private let asked = Mutex<[AgentWork.Order]>([])

    /// - Parameter directory: The run's.
    init(
        _ workload: Workload, seed: UInt64, store: ChaosStore, storeForgets: Bool, directory: String,
        history: HistoryWriter,
        runtime: any Runtime
    ) throws {
        self.seed = seed
        backlog = workload.backlog
        self.store = try store.client(scripts: JobScripts.all, runtime: runtime)
        self.storeForgets = storeForgets
        ledger = Ledger("main", on: self.store)
        runs = AgentRuns(self.store)
        outside = OutsideEffects(in: directory)
        self.history = history
        self.runtime = runtime
        initial = Dictionary(
            uniqueKeysWithValues: (1...workload.keys).map { ("account-\($0)", Self.creditsPerAccount) })
    }

    private var witness: LedgerWitness { LedgerWitness(ledger: ledger, history: history, runtime: runtime) }
    private var person: CarefulPerson { CarefulPerson(runs: runs, effects: outside.all, history: history) }

    func prepare() async throws {
        try outside.prepare()
        _ = try await ledger.create(initial)
        witness.opened(with: initial)
    }

    func produce(until deadline: Instant) async throws {
        var random = SeededGenerator(seed: seed)
        let accounts = initial.keys.sorted()
        let queue = Queue(runs.queue, client: store)
        while runtime.now < deadline {
            let waiting = try await runtime.untilAnswered(queue.counts).queued
            for _ in 0..<max(0, backlog - waiting) {
                let from = accounts.randomElement(using: &random) ?? accounts[0]
                let to = accounts.filter { $0 != from }.randomElement(using: &random) ?? accounts[1]
                try await ask(Transfer(from: from, to: to, amount: Int64.random(in: 1...9, using: &random)))
            }
            try await runtime.untilAnswered(person.answer)
            try await runtime.sleep(for: .milliseconds(20))
        }
    }

    private static func name(_ number: Int) -> String { "transfer-\(number)" }

    private func ask(_ transfer: Transfer) async throws {
        let order = AgentWork.Order(run: Self.name(asked.withLock { $0.count }), transfer: transfer)
        let wanted = history.begin(
            HistoryFunction.transfer,
            [.text(order.transferKey), .text(transfer.from), .text(transfer.to), .number(transfer.amount)])
        let given = history.begin(HistoryFunction.start, [.text(order.run), .number(AgentWork.outsideEffects)])
        _ = try await runtime.untilAnswered { try await start(order) }
        history.end(given, .ok)
        history.end(wanted, .ok)
        asked.withLock { $0.append(order) }
    }

    /// - Returns: Whether the store did not have the run.
    private func start(_ order: AgentWork.Order) async throws -> Bool {
        let transfer: Transfer = order.transfer
        return try await runs.start(
            AgentWork.agent, "Move \(transfer.amount) credits from \(transfer.from) to \(transfer.to).", id: order.run,
            settings: order.settings
        ).isNew
    }

    func isDone() async throws -> Bool {
        try await person.answer()
        guard try await runs.list([.pending, .queued, .running, .waiting], limit: 1).isEmpty else { return false }
        guard storeForgets else { return true }
        // A client whose runs are gone asks for them again, although they may have had effects.
        var isComplete: Bool = true
        for order in asked.withLock({ $0 }) where try await start(order) { isComplete = false }
        return isComplete
    }

    func testify() async throws {
        try await witness.testify()
        let names = asked.withLock { $0.map(\.run) }
        try await RunWitness(runs: runs, effects: outside.all, history: history).testify(about: names)
    }

    func progress() async throws -> WorkloadProgress {
        let queue = Queue(runs.queue, client: store)
        return WorkloadProgress(
            asked: asked.withLock { $0.count }, applied: try await ledger.journalLength(),
            waiting: try await queue.counts().unended,
            failed: try await runs.list([.stopped, .failed, .cancelled], limit: 1000).count)
    }

    func close() async { await store.close() }
}
