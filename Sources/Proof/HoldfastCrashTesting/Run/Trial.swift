import Foundation
import HoldfastAgents
import HoldfastHTTP
import HoldfastProcess
import HoldfastRaces
import HoldfastRuntime

/// One run of the program with its own stand-ins, and with at most one fault or with the two tasks of a race.
///
/// One task drives the commands and injects the fault. Other tasks answer requests, and hand it those that the fault is
/// meant for.
actor Trial {
    static let requestLimit: Int = 5000

    /// What all runs of a test share.
    struct Context: Sendable {
        let file: CrashFile
        let script: ScriptedModel?
        let runtime: any Runtime
        let client: HTTPClient
        let guardian: GroupGuard = GroupGuard()
        /// The address of a real model whose answers are recorded.
        var upstream: String?
        /// How many runs of a race go at once, and slow each other down.
        var jobs: Int = 1
    }

    let context: Context
    let id: String
    let folder: String
    let server: StandInServer = StandInServer()
    /// Tells the driving task that something has changed.
    let wakeUp: WakeUp = WakeUp()
    let began: Instant
    /// Whether a successful exit counts as the end only after the model's last answer.
    let needsFinalAnswer: Bool
    var record: TrialRecord
    var responses: StoredResponses = StoredResponses()
    var processes: [TrialProcess] = []
    var round: Supervisor.Round = Supervisor.Round()
    var requests: Int = 0
    var lastRequest: Instant
    /// The time from the start of the program to its first request, on this machine and under its present load.
    var startup: Duration?
    /// The request that the fault is meant for, until the driving task takes it.
    var trapped: Request?
    /// Requests that wait until two copies of the program have come equally far; nil if none have to.
    var held: [Request]?
    /// A request whose sender has given up, and when it lands.
    var late: (request: Request, due: Instant)?
    /// The tasks of a race.
    var lanes: [Racer: Lane] = [:]
    /// What the serial orders of a race have shown; nil in one of them.
    let serialPace: Pace?

    var file: CrashFile { context.file }
    var runtime: any Runtime { context.runtime }

    /// - Parameter clean: The run without faults; nil if this is one.
    init(_ context: Context, injection: Injection?, clean: TrialRecord?, seed: UInt64) {
        var record: TrialRecord = TrialRecord(injection: injection)
        if let script = context.script, let settings = context.file.model {
            record.model = StandInModel(script, settings: settings, signs: clean?.model?.signs, seed: seed)
        }
        let endsWithAnswer: Bool = context.file.model != nil && context.script?.turns.last?.calls.isEmpty != false
        // A program that has approvals may also end with success when it only waits.
        let needsFinalAnswer: Bool = clean?.hasFinalAnswer ?? (endsWithAnswer && context.file.commands[.approve] != nil)
        self.init(context, record: record, needsFinalAnswer: needsFinalAnswer, serialPace: nil)
    }

    /// A run of the file's race.
    /// - Parameter serial: The runs of the serial orders; empty if this is one.
    init(_ context: Context, schedule: Schedule, serial: [TrialRecord], seed: UInt64) {
        let file: CrashFile = context.file
        guard let race = file.race else { preconditionFailure("only a race has schedules") }
        let earlier: [RaceRecord] = serial.compactMap(\.race)
        let signs: FailureSigns? = earlier.isEmpty ? nil : FailureSigns(merging: earlier.compactMap(\.model?.signs))
        var record: TrialRecord = TrialRecord(injection: nil)
        record.race = RaceRecord(
            schedule: schedule, records: Records(race.data, routes: file.routes),
            model: file.model.map { RaceModel(race, settings: $0, signs: signs, seed: seed) })
        self.init(
            context, record: record, needsFinalAnswer: file.model != nil && file.commands[.approve] != nil,
            serialPace: earlier.isEmpty ? nil : earlier.reduce(Pace()) { $0.merging($1.pace) })
    }

    private init(_ context: Context, record: TrialRecord, needsFinalAnswer: Bool, serialPace: Pace?) {
        self.context = context
        // Letters, digits and _ are valid in most names, also in those of databases.
        id = "crash_\(context.runtime.randomHex(bytes: 6))"
        folder = FileManager.default.temporaryDirectory.path + "/holdfast-\(id)"
        began = context.runtime.now
        lastRequest = began
        self.needsFinalAnswer = needsFinalAnswer
        self.serialPace = serialPace
        self.record = record
        guard record.race != nil else { return }
        let canApprove: Bool = context.file.commands[.approve] != nil
        let lane: Lane = Lane(Supervisor(fault: nil, canApprove: canApprove, hasRival: serialPace != nil))
        lanes = [.a: lane, .b: lane]
    }

    /// Leaves no process, port or file behind, however it ends.
    /// - Throws: `ChaosError` if a command around the program fails; `CancellationError`.
    func run() async throws -> TrialRecord {
        try FileManager.default.createDirectory(
            atPath: folder + "/dir", withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let serving: OwnedTask = runtime.own { [server] in
            await withDiscardingTaskGroup { group in
                for await exchange in server.requests { group.addTask { await self.receive(exchange) } }
            }
        }
        var failure: (any Error)?
        do { try await observe() } catch { failure = error }
        await killProgram()
        await server.close()
        await serving.end()
        // The user's clean-up must also happen after control-C.
        do { try await runtime.shielded { try await self.perform(.teardown) } } catch { failure = failure ?? error }
        await releaseProcesses()
        if let failure { throw failure }
        record.seconds = Double(began.duration(to: runtime.now).milliseconds) / 1000
        return record
    }

    private func observe() async throws {
        try await perform(.setup)
        let before: [String: Int] = try await count()
        record.ending = if let race = file.race { try await drive(race) } else { try await drive() }
        let hanging: [TrialProcess] = running.map { processes[$0] }
        for process in hanging { note(.process, "has not ended, and is killed", process: process.number) }
        await killProgram()
        await landLateRequest(evenIfEarly: true)
        // The last command of a race may be that of the task that did well.
        let failed: TrialProcess? = processes.last { $0.racer.flatMap { lanes[$0]?.ending } == .unfinished }
        if let failed, let role = failed.role, let status = failed.status {
            record.lastExit = "'\(role.rawValue)' ended (\(status))"
        }
        if let last = hanging.first ?? failed ?? processes.last(where: \.isProgram) {
            record.output = Self.tail(of: last.log)
        }
        record.counted = try await count().merging(before.mapValues { -$0 }, uniquingKeysWith: +).filter { $1 != 0 }
        for (name, count) in record.counted.sorted(by: <) { note(.effect, "\(name): \(count)") }
    }

    private func drive() async throws -> Ending {
        var supervisor: Supervisor = Supervisor(
            fault: record.injection?.fault, canApprove: file.commands[.approve] != nil)
        try await begin(.start)
        while true {
            if let ending = try await finishRound() { return ending }
            switch supervisor.next(after: round) {
            case .end(let ending): return ending
            case .run(let role, let isDelayed):
                if isDelayed { try await runtime.sleep(for: file.takeover / 2) }
                round = Supervisor.Round(isInDoubt: round.isInDoubt)
                try await begin(role)
            }
        }
    }

    /// Waits until all commands have ended, and injects the fault if its request comes meanwhile.
    /// - Returns: nil unless the run has met a bound.
    private func finishRound() async throws -> Ending? {
        while true {
            let isInTime: Bool = try await wait(for: file.timeout) {
                trapped != nil || running.isEmpty || requests > Self.requestLimit
            }
            if requests > Self.requestLimit { return .endless }
            guard let request = trapped.take() else { return isInTime ? nil : .timedOut }
            try await inject(at: request)
        }
    }

    /// - Returns: false if the time is over first.
    @discardableResult
    func wait(for limit: Duration, until condition: () -> Bool) async throws -> Bool {
        let deadline: Instant = runtime.now.advanced(by: limit)
        while !condition() {
            try Task.checkCancellation()
            if runtime.now >= deadline { return false }
            await wakeUp.wait(until: deadline, runtime)
        }
        return true
    }

    func note(_ kind: TimelineEvent.Kind, _ text: String, process: Int? = nil, racer: Racer? = nil) {
        let seconds: Double = Double(began.duration(to: runtime.now).milliseconds) / 1000
        let task: Racer? = racer ?? self.racer(of: process)
        record.timeline.append(
            TimelineEvent(seconds: seconds, process: process, kind: kind, text: text.brief, task: task))
    }

    /// Counts another boundary of this kind.
    /// - Returns: its index in the record.
    @discardableResult
    func pass(_ kind: Boundary.Kind, title: String) -> Int {
        let number: Int = (record.boundaries.last { $0.kind == kind }?.number ?? 0) + 1
        record.boundaries.append(Boundary(kind: kind, number: number, title: title.brief))
        return record.boundaries.count - 1
    }
}

extension String {
    /// At most 300 characters, for a line of a report.
    var brief: String { count > 300 ? prefix(299) + "…" : self }
}
