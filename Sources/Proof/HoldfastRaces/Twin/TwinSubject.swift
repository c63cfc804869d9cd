/// An operation in a fork of its test's process, together with the twin servers on which it is repeated.
actor TwinSubject: RaceSubject {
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
            } else {
                let rows = try await database?.changes() ?? []
                outcome = Outcome(
                    rows: rows + (try await redis.changes()) + (result.files ?? []).map(\.row),
                    effects: SideEffect.distinct(result.effects ?? []), guess: result.guess)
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

    /// Whether a caller has crashed since the last call of this function.
    func takeCrash() -> Bool { exchange(&hasCrashed, with: false) }
}
