import Foundation
import HoldfastAgents
import HoldfastHistory
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

/// The run's side of a user's application: it runs the commands beside the workers, and reads what became of the runs.
actor ApplicationDriver: WorkloadDriver {
    private typealias Standings = [String: (status: RunStatus, standing: ApplicationCheck.Standing)]

    private static let quotedLines: Int = 20
    private static let loggedLines: Int = 100
    private static let open: Set<RunStatus> = [.pending, .queued, .running, .waiting]

    private let application: Application
    private let command: @Sendable (_ line: String, _ name: String) -> Command
    private let drain: Duration
    private let directory: String
    private let store: RedisClient
    private let runs: AgentRuns
    private let queues: [Queue]
    private let history: HistoryWriter
    private let runtime: any Runtime
    private let guardian: GroupGuard = GroupGuard()
    private var reader: HistoryReader
    /// The records of the processes: how many locks they got, and how often each call of each run began.
    private var grants: Int = 0
    private var begun: [String: [String: Int]] = [:]
    private var work: WorkLog = WorkLog()
    private var load: ChildProcess?
    /// The operations that have not begun, and the one that is running.
    private var operations: [String]
    private var operation: (line: String, process: ChildProcess, deadline: Instant)?
    /// How the load has ended, each time that it ended by itself.
    private var loadEnds: [ExitStatus] = []
    private var clientsAtStart: Int = 0
    /// Set when the load has ended. Runs that are due later count as waiting.
    private var horizon: WallTime?
    /// The runs that had not ended when all had settled. One of them may wake while the workers stop.
    private var settled: Standings?
    /// Nil while the load goes on.
    private var jobs: JobDrain?
    /// The interrupted jobs whose records have been read.
    private var examined: Set<String> = []

    init(
        _ application: Application, drain: Duration, seed: UInt64, ground: Ground, directory: String,
        history: HistoryWriter, runtime: any Runtime
    ) throws {
        self.application = application
        command = { line, name in
            // The probe of the load notes the tasks that Celery is to run later.
            application.command(
                line, as: name, run: directory, nodes: ground.nodeURLs, store: ground.store, seed: seed,
                adding: name == "load" ? AimOrders(run: directory).loadVariables : [:])
        }
        var generator = SeededGenerator(seed: seed)
        operations = application.operations.shuffled(using: &generator)
        self.drain = drain
        self.directory = directory
        store = try ChaosStore(url: ground.store, mutant: nil).client(
            scripts: JobScripts.all, runtime: runtime)
        runs = AgentRuns(store)
        queues = application.queues.map { [store] in Queue($0, client: store) }
        self.history = history
        self.runtime = runtime
        reader = HistoryReader(directory: "\(directory)/history")
    }

    func prepare() async throws {
        try await setUp()
        clientsAtStart = await clientsOfStore() ?? 0
        history.note(.witness, HistoryFunction.prepared, [])
    }

    func isStoreUsed(by clients: Int) async -> Bool { await clientsOfStore() ?? 0 >= clientsAtStart + clients }

    private func clientsOfStore() async -> Int? {
        let info: String? = try? await store.send(RedisCommand("INFO", "clients").idempotent).text
        return info.flatMap { ServerInfo.fields(of: $0)["connected_clients"] }.flatMap(Int.init)
    }

    private func setUp() async throws {
        guard let line = application.setup else { return }
        let status: ExitStatus? = try await complete(line, as: "setup")
        if status?.isSuccess == true { return }
        let end: String = status.map { "has failed (\($0))" } ?? "did not end within the budget's 'drain'"
        throw ChaosError("the application's setup \(end)").quoting(log: log("setup"))
    }

    func produce(until deadline: Instant) async throws {
        if jobs.take() != nil { AimOrders(run: directory).wantCensus(false) }
        (horizon, settled) = (nil, nil)
        while runtime.now < deadline || operation != nil || !operations.isEmpty {
            try await operate(mayWait: runtime.now < deadline)
            // A fault may make the load fail, so it is started again whatever its exit status is.
            if let line = application.load, load?.isRunning != true {
                if let status = load?.exitStatus {
                    loadEnds.append(status)
                    if !status.isSuccess { history.noteCrash(of: "load", status, log: log("load")) }
                }
                await end(load.take(), grace: .zero)
                load = try await guardian.start(command(line, "load"))
            }
            try await runtime.sleep(for: .milliseconds(100))
        }
    }

    /// Begins the next operation when the last one has ended.
    /// - Parameter mayWait: Whether there is time to wait for the first run, without which an operation shows little.
    private func operate(mayWait: Bool) async throws {
        if let (line, process, deadline) = operation {
            if process.isRunning, runtime.now < deadline { return }
            let status: ExitStatus? = process.exitStatus
            await end(operation.take()?.process, grace: .zero)
            guard status?.isSuccess == true else {
                let end: String = status.map { "has failed (\($0))" } ?? "did not end within the budget's 'drain'"
                throw ChaosError("the operation '\(line)' \(end)").quoting(log: log("operations"))
            }
        }
        guard let line = operations.last else { return }
        if mayWait, (try? await count([])) ?? 0 == 0 { return }
        operations.removeLast()
        operation = (line, try await guardian.start(command(line, "operations")), runtime.now.advanced(by: drain))
    }

    func isDone() async throws -> Bool {
        if horizon == nil {
            await end(load.take(), grace: .seconds(5))
            horizon = runtime.wallTime.advanced(by: drain / 2)
            let last: WallTime = runtime.wallTime.advanced(by: drain * 0.9)
            jobs = JobDrain(of: application.queues, horizon: last, now: runtime.now)
            AimOrders(run: directory).wantCensus(true)
        }
        guard try await areJobsDone() else { return false }
        guard try await runs.list([.queued, .running], limit: 1).isEmpty else { return false }
        let listed: [RunInfo] = try await list(Self.open)
        let live: Standings = try await standings(of: listed)
        // The journal of a run that has woken since it was listed shows no open call, as if it waited for an event.
        guard !live.values.contains(where: { $0.standing == .unfinished }), try await list(Self.open) == listed else {
            return false
        }
        settled = live
        return true
    }

    private func areJobsDone() async throws -> Bool {
        guard var next = jobs else { return false }
        try readHistory()
        let isDone = try await next.isDone(work, store: store, orders: AimOrders(run: directory), runs: runs.queue)
        jobs = next
        return isDone
    }

    /// A job that must not run twice is rightly left undone after a kill, and a pause need not wait for its repetition.
    private func examineInterruptedJobs() async throws {
        for job in work.executions where job.isJob && !job.interruptions.isEmpty && !examined.contains(job.id) {
            if let id = try? JobID(job.id), try await Queue(runs.queue, client: store).fetch(id)?.isAtMostOnce == true {
                history.note(.witness, HistoryFunction.atMostOnce, [.text(job.id)])
            }
            examined.insert(job.id)
        }
    }

    func testify() async throws {
        try readHistory()
        try await examineInterruptedJobs()
        if let due = jobs?.due, due > 0 { history.note(.witness, HistoryFunction.backlog, [.number(Int64(due))]) }
        let live: Standings = if let settled { settled } else { try await standings(of: try await list(Self.open)) }
        let all: [RunInfo] = try await list([])
        for run in all {
            let other: ApplicationCheck.Standing = run.status.isOver ? .ended : settled == nil ? .unfinished : .waits
            let (status, standing) = live[run.id] ?? (run.status, other)
            history.note(
                .witness, HistoryFunction.standing, [.text(run.id), .text(status.rawValue), .text(standing.rawValue)])
            try await noteClearances(of: run.id)
        }
        var status: HistoryValue = .null
        if case .exited(let code)? = try await complete(application.check, as: Application.checkName) {
            status = .number(Int64(code))
        }
        let lines: HistoryValue = lastLines(Self.quotedLines, of: Application.checkName)
        history.note(.witness, HistoryFunction.checked, ["check", status, lines])
        for file in try FileManager.default.contentsOfDirectory(atPath: "\(directory)/logs").sorted() {
            let name: String = String(file.dropLast(".log".count))
            history.note(.witness, HistoryFunction.logged, [.text(name), lastLines(Self.loggedLines, of: name)])
        }
    }

    func progress() async throws -> WorkloadProgress {
        try readHistory()
        try await examineInterruptedJobs()
        var progress: WorkloadProgress = WorkloadProgress(
            applied: try await count([.completed]), waiting: try await count(Self.open),
            failed: try await count([.failed, .stopped, .cancelled]))
        let hasRuns: Bool = progress.applied + progress.waiting + progress.failed > 0
        for queue in queues {
            let jobs: QueueCounts = try await queue.counts()
            progress.applied += jobs.finished
            progress.waiting += jobs.unended
            progress.failed += jobs.failed
            if jobs.started > 0, !work.hasProbes {
                progress.obstacle =
                    "the queue \(queue.name) still has \(jobs.started.counted("started job")). Python's rq gives up "
                    + "the job of a killed worker only after minutes, and chaos shortens that only if the "
                    + "worker's command keeps PYTHONPATH: write PYTHONPATH=$PYTHONPATH:your/folder"
            }
        }
        progress.dueJobs = jobs?.due ?? 0
        progress.laterJobs = jobs?.later ?? 0
        if queues.isEmpty { progress.waiting += progress.dueJobs }
        if !hasRuns, progress.applied == 0 {
            progress.applied = grants + work.executions.count(where: \.hasEnded)
            progress.idleness = idleness
        }
        progress.asked = progress.applied + progress.waiting + progress.failed
        return progress
    }

    /// Why an application in which no run, job or lock was seen has shown nothing. Nil if it may do other work, which
    /// only its check can see.
    private var idleness: String? {
        if loadEnds.count >= 3, !loadEnds.contains(where: \.isSuccess) {
            let last: String = lastLines(1, of: "load")[0].text.map { ": \($0)" } ?? ""
            return "the load has failed each time\(last)"
        }
        let hasRecords = FileManager.default.fileExists(atPath: "\(directory)/history/w1.1.jsonl")
        guard work.hasProbes || queues.isEmpty && hasRecords else { return nil }
        return "the application started no run and took no lock, and its workers executed no job: "
            + ApplicationCheck.serversAdvice
    }

    func close() async {
        await end(load.take(), grace: .zero)
        await end(operation.take()?.process, grace: .zero)
        await store.close()
    }

    // MARK: - Commands

    private func log(_ name: String) -> String { "\(directory)/logs/\(name).log" }

    private func lastLines(_ count: Int, of name: String) -> HistoryValue {
        HistoryValue(lastLines: count, of: log(name))
    }

    /// - Returns: Nil if the command had to be ended.
    private func complete(_ line: String, as name: String) async throws -> ExitStatus? {
        let process: ChildProcess = try await guardian.start(command(line, name))
        let deadline: Instant = runtime.now.advanced(by: drain)
        while process.isRunning, runtime.now < deadline, !Task.isCancelled {
            try? await runtime.sleep(for: .milliseconds(10))
        }
        let status: ExitStatus? = process.exitStatus
        await end(process, grace: .zero)
        try Task.checkCancellation()
        return status
    }

    private func end(_ process: ChildProcess?, grace: Duration) async {
        guard let process else { return }
        await process.terminateGroup(grace: grace, runtime: runtime)
        await guardian.release(process)
        process.releaseGroup()
    }

    // MARK: - Runs

    private func readHistory() throws {
        for event in try reader.next() {
            work.add(event)
            if event.f == HistoryFunction.acquire, event.type == .ok { grants += 1 }
            if event.f == HistoryFunction.began, let run = event.value[0].text, let place = event.value[1].text {
                begun[run, default: [:]][place, default: 0] += 1
            }
        }
    }

    private func noteClearances(of run: String) async throws {
        let repeated: [CallPlace] = (begun[run] ?? [:]).filter { $0.value > 1 }.keys.compactMap { CallPlace($0) }
        if repeated.isEmpty { return }
        let journal: JournalReading = JournalReading(entries: try await runs.entries(of: run))
        for place in repeated {
            for reason in journal.clearances(of: place) {
                history.note(.witness, HistoryFunction.cleared, [.text(run), .text("\(place)"), .text(reason)])
            }
        }
    }

    /// Where the runs are that have not ended.
    private func standings(of live: [RunInfo]) async throws -> Standings {
        let ids: Set<String> = Set(live.map(\.id))
        let activeThreads: Set<String> = Set(live.filter { $0.status != .pending }.compactMap(\.thread))
        let isAnyAsking: Bool = try await !runs.approvals(limit: 1).isEmpty
        var standings: Standings = [:]
        for run in live {
            var standing: ApplicationCheck.Standing = .unfinished
            if run.status == .pending, run.thread.map(activeThreads.contains) == true { standing = .waits }
            if run.status == .waiting {
                standing = JournalReading(entries: try await runs.entries(of: run.id))
                    .standing(horizon: horizon ?? runtime.wallTime, live: ids, isAnyAsking: isAnyAsking)
            }
            standings[run.id] = (run.status, standing)
        }
        return standings
    }

    private func list(_ statuses: Set<RunStatus>) async throws -> [RunInfo] {
        var filter: RunFilter = RunFilter()
        filter.statuses = statuses
        var (found, cursor): ([RunInfo], String?) = ([], nil)
        repeat {
            let page: RunPage = try await runs.find(filter, before: cursor, limit: 500)
            found += page.runs.map(\.info)
            cursor = page.next
        } while cursor != nil
        return found
    }

    private func count(_ statuses: Set<RunStatus>) async throws -> Int {
        var filter: RunFilter = RunFilter()
        filter.statuses = statuses
        return try await runs.find(filter, limit: 1).count ?? 0
    }
}
