/// An operation in a fork of its test's process, together with the twin servers on which it is repeated.
actor TwinSubject: RaceSubject {
    /// A late repetition comes after so many seconds, a little more than Celery's visibility timeout. Its clock goes
    /// further, into the next day, but Redis keys that are meant to last for that day must stay.
    private static let lateRepetition: Double = 3900

    nonisolated let spelling: OptionSpelling = .python
    /// What the last run has changed.
    private(set) var outcome: Outcome = .init()
    /// The lines of the application, by the texts that ``source(of:)`` has given.
    private(set) var sites: [String: CodeSite] = [:]
    private let process: RaceHost
    /// Nil if the operation has not used PostgreSQL.
    private let database: TwinDatabase?
    private let redis: TwinRedis
    private var hasCrashed: Bool = false
    private var beginsLate: Bool = false
    /// The seconds by which the clocks of this run are ahead.
    private var delay: Double = 0

    init(_ process: RaceHost, database: TwinDatabase?, redis: TwinRedis) {
        self.process = process
        self.database = database
        self.redis = redis
    }

    func perform(_ part: RacePart) async -> PartResult {
        // The process comes first, because it ends the callers that an earlier run has left behind.
        let result = await process.perform(part)
        guard part.caller == nil, result.error == nil else { return result }
        do {
            if part == .setup {
                try await database?.restore()
                try await redis.restore()
                delay = 0
                if exchange(&beginsLate, with: false) { _ = try await passTime(isLate: true) }
            } else {
                let rows = try await database?.changes() ?? []
                outcome = Outcome(
                    rows: rows + (try await redis.changes()) + (result.files ?? []).map(\.row),
                    effects: (result.effects ?? []) + (try await redis.messages()), guess: result.guess, delay: delay)
            }
            return PartResult()
        } catch { return PartResult(error: "the copy of its data has failed: \(error)") }
    }

    func source(of caller: Racer) async -> String? {
        let location = await process.locate(caller)
        if let source = location.value { sites[source] = location.site }
        return location.value
    }

    func crash(_ caller: Racer) async {
        hasCrashed = true
        await process.crash(caller)
    }

    func loseReply() async { await process.loseReply() }

    func passTime(isLate: Bool) async throws -> Bool {
        let before = delay
        delay = await process.delay(isLate: isLate)
        if delay > before {
            try await database?.setClock(ahead: delay)
            try await redis.age(by: min(delay - before, Self.lateRepetition))
        }
        return isLate || delay >= Self.lateRepetition
    }

    /// Lets the next run have the clock of a late repetition from its start.
    func beginLate() { beginsLate = true }

    /// Whether a caller has crashed since the last call of this function.
    func takeCrash() -> Bool { exchange(&hasCrashed, with: false) }
}
