import HoldfastAgents
import HoldfastHistory
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastResources
import HoldfastRuntime
import Logging
import Synchronization

/// The clients and workers of a ``StoreVerification``, in one process. They write what they do into a history.
final class StoreLoad: Sendable {
    private static let counter: String = "counter"
    private static let function: String = "verify.job"
    private static let agent: String = "verify"

    private let client: RedisClient
    private let locks: LockCluster?
    private let queue: Queue
    private let runs: AgentRuns
    private let register: RedisResource
    private let outside: OutsideEffects
    private let history: HistoryWriter
    private let interval: Duration
    /// The jobs that have had their effect. Like a real receiver, it recognises a repeated key.
    private let effects: Mutex<Set<JobID>> = Mutex([])

    private var runtime: any Runtime { client.runtime }
    private var person: CarefulPerson { CarefulPerson(runs: runs, effects: outside.all, history: history) }

    /// - Parameter interval: The pause between two operations of one kind.
    init(
        _ client: RedisClient, keys: RQKeys, locks: LockCluster?, outside: OutsideEffects, history: HistoryWriter,
        interval: Duration
    ) throws {
        self.client = client
        self.locks = locks
        queue = try Queue("jobs", client: client, keys: keys)
        runs = AgentRuns(client, keys: keys)
        register = try RedisResource(Self.counter, on: client, prefix: keys.prefix + ":")
        self.outside = outside
        self.history = history
        self.interval = interval
    }

    /// - Returns: Whether all work ended in time.
    func run(for span: Duration, onFailover: @escaping @Sendable (String) -> Void) async throws -> Bool {
        let deadline: Instant = runtime.now.advanced(by: span)
        let (ofJobs, ofRuns): (Worker, Worker) = try workers()
        let (started, isDrained): (Int, Bool) = try await ofJobs.run { [self] in
            try await ofRuns.run { [self] in
                async let jobs: Int = repeating(until: deadline, enqueue)
                async let increments: Int = repeating(until: deadline, increment)
                async let failovers: Void = watchServers(until: deadline, onFailover)
                let started: Int = try await repeating(until: deadline, start)
                _ = try await (jobs, increments, failovers)
                return (started, try await drain())
            }
        }
        try await JobWitness(queue: queue, history: history).testify()
        try await RunWitness(runs: runs, effects: outside.all, history: history).testify(about: (0..<started).map(run))
        let value: Int64 = RegisterValue.number(try await register.read(.maximum)) ?? 0
        history.note(.witness, HistoryFunction.final, [.text(Self.counter), .number(value)])
        return isDrained
    }

    private func workers() throws -> (Worker, Worker) {
        var handlers: HandlerRegistry = HandlerRegistry()
        handlers.isGuest = true
        handlers.locks = locks
        handlers.register(Self.function) { [self] (_: [String: Int], context: JobContext) in
            guard effects.withLock({ $0.insert(context.jobID).inserted }) else { return }
            history.note(.witness, HistoryFunction.effect, [.text(context.jobID.text)])
        }
        let notice: AnyTool = AnyTool(
            name: OutsideEffects.notice, description: "Sends a notice.", effect: .unprotected(onUnknown: .askHuman)
        ) { [outside, runtime] _, context in
            try outside.happen(OutsideEffects.notice, context, key: runtime.randomHex(bytes: 8))
            return "sent"
        }
        let model: ScriptedModel = ScriptedModel(turns: [.init(calls: [.init(notice.name)]), .init(say: "Sent.")])
        let agent: Agent = Agent(model: model, tools: try ToolSet([notice]), runtime: runtime)
        runs.serve(in: &handlers) { _ in agent }
        let silent: Logger = Logger(label: "holdfast.verify") { _ in SwiftLogNoOpLogHandler() }
        let recorder: JobRecorder = JobRecorder(history)
        return (
            try Worker(
                queues: [queue.name], client: client, handlers: handlers, keys: queue.keys, logger: silent,
                observe: { recorder.record($0) }),
            try Worker(queues: [runs.queue], client: client, handlers: handlers, keys: queue.keys, logger: silent)
        )
    }

    /// - Returns: How often `operation` ran.
    private func repeating(until deadline: Instant, _ operation: (Int) async throws -> Void) async throws -> Int {
        var count: Int = 0
        while runtime.now < deadline {
            try await operation(count)
            count += 1
            try await runtime.sleep(for: interval)
        }
        return count
    }

    private func enqueue(_ number: Int) async throws {
        var options: JobOptions = JobOptions()
        options.id = try JobID("job-\(number)")
        options.resultTTL = .span(.seconds(86_400))
        let job: NewJob = try NewJob(Self.function, keywords: ["number": number], options: options)
        let operation: HistoryWriter.Operation = history.begin(HistoryFunction.enqueue, [.text("job-\(number)")])
        _ = try await runtime.untilAnswered { try await queue.enqueueOnce(job) }
        history.end(operation, .ok)
    }

    private func run(_ number: Int) -> String { "run-\(number)" }

    private func start(_ number: Int) async throws {
        let operation: HistoryWriter.Operation = history.begin(HistoryFunction.start, [.text(run(number)), .number(1)])
        _ = try await runtime.untilAnswered { try await runs.start(Self.agent, "Send a notice.", id: run(number)) }
        history.end(operation, .ok)
    }

    /// Each increment has a new token. The holder of the one before tries to write too, and must be refused.
    private func increment(_ number: Int) async throws {
        let token: FencingToken = FencingToken(rawValue: Int64(number) + 2)
        let operation: HistoryWriter.Operation = history.begin(
            HistoryFunction.increment, [.text(Self.counter), .null], token: token.rawValue)
        let found: Int64 =
            RegisterValue.number(try await runtime.untilAnswered { try await register.raise(to: token) }) ?? 0
        history.note(.witness, HistoryFunction.accepted, [.text(Self.counter), .number(token.rawValue)])
        do {
            try await write(found, FencingToken(rawValue: token.rawValue - 1), key: "stale-\(number)")
            history.note(.witness, HistoryFunction.accepted, [.text(Self.counter), .number(token.rawValue - 1)])
        } catch ResourceError.stale(_, let stale, let fence) {
            history.note(
                .witness, HistoryFunction.refused,
                [.text(Self.counter), .number(stale.rawValue), .number(fence.rawValue)])
        }
        try await write(found + 1, token, key: "write-\(number)")
        history.end(operation, .ok, [.text(Self.counter), .number(found + 1)])
    }

    private func write(_ value: Int64, _ token: FencingToken, key: String) async throws {
        _ = try await runtime.untilAnswered {
            try await register.apply(RegisterValue.bytes(value), token: token, key: try IdempotencyKey(key))
        }
    }

    /// Watches the server of each partition. A shard that has several of them counts once.
    private func watchServers(until deadline: Instant, _ onFailover: (String) -> Void) async throws {
        let partitions: [RedisClient] = client.partitions
        var known: [String] = []
        for partition in partitions { known.append(try await partition.serverIdentity()) }
        // The partitions that have followed each change of servers. One that follows it again shows a new failover.
        var followers: [[String]: Set<Int>] = [:]
        var count: Int64 = 0
        while runtime.now < deadline {
            try await runtime.sleep(for: .milliseconds(100))
            let identities: [String?] = await partitions.concurrentMap { try? await $0.serverIdentity() }
            for case (let index, let identity?) in identities.enumerated() where identity != known[index] {
                let change: [String] = [known[index], identity]
                known[index] = identity
                if followers[change]?.insert(index).inserted == true { continue }
                followers[change] = [index]
                count += 1
                let server: String = String(identity.prefix { $0 != " " })
                history.note(
                    .nemesis, HistoryFunction.fault, [.number(count), "failover", "store", .text("to \(server)")])
                history.note(.nemesis, HistoryFunction.confirm, [.number(count), "another server answers"])
                onFailover(server)
            }
        }
    }

    private func drain() async throws -> Bool {
        // Enough for a lease, the pause of repairs after a failover, and a backlog.
        let deadline: Instant = runtime.now.advanced(by: .seconds(90))
        while runtime.now < deadline {
            let isDone: Bool = try await runtime.untilAnswered {
                try await person.answer()
                guard try await queue.counts().unended == 0 else { return false }
                return try await runs.list([.pending, .queued, .running, .waiting], limit: 1).isEmpty
            }
            if isDone { return true }
            try await runtime.sleep(for: .milliseconds(100))
        }
        return false
    }
}
