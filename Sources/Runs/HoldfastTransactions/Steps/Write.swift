import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// One attempt of a writing step: it takes the key, checks the reads, calls the function, and stores the result.
///
/// Its statements, keys and advisory locks are those of Python's `_writes.py`, so steps of both languages are serial.
final class Write {
    /// The function must run again, at another level or with a newer snapshot.
    struct Unprepared: Error {}

    /// The function has thrown this, so it is no verdict of the server on one of Holdfast's statements.
    private struct Refusal: Error { let cause: any Error }

    /// Another run may have its turn for these names.
    private struct Contended: Error { let names: [String] }

    private struct Committed: Sendable {
        let value: JSONValue
        /// The tags that the write has changed, so that they are no conflict for its own author.
        let tags: [String: String]
    }

    private let writer: Writer
    private let input: JSONValue
    private let step: ToolContext
    private let connections: Connections
    /// Nil if the author has no strict reads.
    private let validation: Validation?
    private var origin: WriteOrigin
    private var choice: IsolationChoice
    /// Is set when a try has reached the database.
    private var database: String?
    /// Whether a try has got as far as its commit.
    private var hasStored: Bool = false
    /// Since when the current try has held the commit lock alone.
    private var lockedAlone: Instant?

    private var runtime: any Runtime { connections.runs.client.runtime }

    init(_ writer: Writer, _ input: JSONValue, step: ToolContext, store: String, in database: Database) {
        self.writer = writer
        self.input = input
        self.step = step
        connections = database.connections
        validation = Validation(step, reads: database.reads, runtime: database.connections.runs.client.runtime)
        origin = WriteOrigin(step, store: store)
        choice = IsolationChoice(given: writer.isolation, tookLocks: writer.tookLocks.load(ordering: .relaxed))
    }

    /// Makes the transaction, and tells the engine for certain how it has ended.
    func perform() async throws -> JSONValue {
        let committed: Committed
        do { committed = try await commit() } catch {
            try Task.checkCancellation()
            if (error as? ToolError)?.outcome == .unknown { throw error }
            guard let stored = try await settle(after: error) else { throw Self.verdict(on: error) }
            committed = try result(of: stored)
        }
        if let database, let lockedAlone {
            step.access?.report(commitLockOf: database, held: lockedAlone.duration(to: runtime.now))
        }
        if let database { step.resultType?.value = ["receipts": JSONValue(texts: [database: origin.key])] }
        // The write has taken effect by now. Without its tag, its author has a conflict at worst.
        for (name, tag) in committed.tags { try? step.report(tag: tag, of: name) }
        return committed.value
    }

    private func commit() async throws -> Committed {
        while true {
            do {
                return try await connections.retrying {
                    let mode = Connections.Mode.writing(choice.level)
                    guard let validation else {
                        return try await connections.transaction(mode, step: step) { try await make($0) }
                    }
                    try await validation.beforeTransaction()
                    do {
                        return try await connections.transaction(mode, step: step) { try await make($0, checker: $1) }
                    } catch let error as SQLError where error.meaning == .race {
                        validation.noteLostRace()
                        throw error
                    }
                }
            } catch is Unprepared {
                continue
            } catch let error where error is WriteOrigin.OtherCall || (error as? SQLError)?.isReusedKey == true {
                let free: WriteOrigin = try await connections.retrying {
                    try await connections.transaction(.writing(.readCommitted), step: step, origin.withFreeKey)
                }
                guard free != origin else { throw ToolError.permanent("another call has had the key \(origin.key)") }
                origin = free
            }
        }
    }

    /// One try. Each error must roll the transaction back.
    private func make(_ opened: Link, checker: Link? = nil) async throws -> Committed {
        var link: Link = opened
        lockedAlone = nil
        let began: JSONValue = try await link.ask(
            """
            begin_step(\(origin.key), \(writer.name), \(step.attempt), '[]') || jsonb_build_object('idle_limit',
            extract(epoch FROM CAST(current_setting('idle_in_transaction_session_timeout') AS interval)))
            """)
        let database: String = began["identity"]?.string ?? ""
        self.database = database
        if let taken = began["taken"], taken != .null { return try result(of: taken) }
        if let seconds = try? began["lock_timeout"]?.decoded(as: Double.self) {
            link.ownTimeout = runtime.now.advanced(by: .seconds(seconds))
        }
        try await origin.begin(link, database: database)
        step.reportedStarts?.reset()

        try await validation?.beforeFunction(
            link, database: database, idleLimit: try? began["idle_limit"]?.decoded(as: Double.self))
        let value: JSONValue
        do { value = try await countingRows(link) { try await callFunction(link) } } catch let refusal as Refusal {
            // The function may have seen what the author has not. That is a conflict, and no error of the call.
            if let checker, let validation {
                try await connections.setUp(checker)
                try await validation.beforeCommit(checker)
            }
            throw refusal
        }
        let committed = Committed(value: value, tags: try await validation?.afterFunction(link) ?? [:])
        try await store(committed, link, transaction: began["transaction"]?.integer)

        if let checker, let validation {
            try await validation.lockCommit(link)
            if validation.checksAhead || choice.level != .serializable { lockedAlone = runtime.now }
            try await connections.setUp(checker)
            try await validation.beforeCommit(checker)
        }
        hasStored = true
        return committed
    }

    /// Rolls back if `change` has changed more rows than a cap allows.
    private func countingRows(_ link: Link, _ change: () async throws -> JSONValue) async throws -> JSONValue {
        guard let check = step.rowCheck else { return try await change() }
        let before: String = try await link.run(SQL(unescaped: RowCheck.statement)) ?? ""
        let value: JSONValue = try await change()
        // Deferred triggers may change further rows.
        try await link.run("SET CONSTRAINTS ALL IMMEDIATE")
        let after: String = try await link.run(SQL(unescaped: RowCheck.statement)) ?? ""
        if let reason = check.refusal(before: before, after: after) { throw ToolError.notMade(reason) }
        return value
    }

    private func callFunction(_ link: Link) async throws -> JSONValue {
        let (result, findings): (Result<JSONValue, any Error>, Transaction.Findings) = try await link.call {
            try await writer.function($0, input)
        }
        let value: JSONValue
        do { value = try result.get() } catch {
            if choice.mayExplain(findings) { throw Unprepared() }
            throw Refusal(cause: error)
        }
        // Deferred triggers may take locks or change what was read, and the commit must not wait for a row after the
        // last check.
        do {
            if validation != nil || !choice.isFinal { try await link.run("SET CONSTRAINTS ALL IMMEDIATE") }
        } catch let error as SQLError where error.meaning == .refusal {
            if choice.mayExplain(findings) { throw Unprepared() }
            throw Refusal(cause: error)
        }
        if choice.isFinal { return value }
        var takesLocks: Bool = findings.takesLocks
        if !takesLocks { takesLocks = try await link.ask("has_own_locks()") == true }
        writer.tookLocks.store(takesLocks, ordering: .relaxed)
        guard choice.fits(takesLocks: takesLocks) else { throw Unprepared() }
        return value
    }

    private func store(_ committed: Committed, _ link: Link, transaction: Int64?) async throws {
        let names: [Dictionary<String, String>.Keys.Element] =
            step.access?.isAgain == true ? [] : Array(committed.tags.keys)
        // The place in the middle is for the shape of a Python value.
        let returned = JSONValue.array([committed.value, .null, JSONValue(texts: committed.tags)])
        let result: JSONValue = ["returned": .string(returned.text), "origin": origin.digests]
        let contended: JSONValue = try await link.ask(
            "end_step(\(origin.key), \(transaction), \(result), \(Self.digests(names)))")
        guard contended == [] else {
            throw Contended(names: names.filter { contended.array?.contains(Self.digest($0)) == true })
        }
        if step.access?.hasNoRival == true {
            let changed = Self.digests(Array(committed.tags.keys))
            try await link.run("DELETE FROM holdfast.contended WHERE jsonb_exists(CAST(\(changed) AS jsonb), name)")
        }
        try await origin.end(link, result: result)
    }

    /// Decodes the result that the committed attempt has stored.
    private func result(of stored: JSONValue) throws -> Committed {
        guard origin.owns(stored) else { throw WriteOrigin.OtherCall() }
        guard let text = stored["returned"]?.string else { throw WriteOrigin.superseded }
        let returned = try JSONValue(text: text)
        return Committed(value: returned[0] ?? .null, tags: returned[2]?.texts ?? [:])
    }

    /// Returns the stored result if the step has committed after all. Otherwise it never will.
    private func settle(after error: any Error) async throws -> JSONValue? {
        if error is Contended { return .none }
        // An earlier attempt, or a try whose connection was lost, may still be under way.
        let key: String? = step.attempt > 1 || hasStored ? origin.key : nil
        let names: [String] = (error as? Validation.Unconfirmed)?.names ?? []
        if key == nil, names.isEmpty { return .none }
        // The engine may ask for this attempt again, so only the earlier ones end here.
        let attempt: Int = error is Validation.Unconfirmed ? step.attempt - 1 : step.attempt
        let stored: JSONValue = try await connections.retrying {
            try await connections.transaction(.writing(.readCommitted), step: step) { link in
                try await link.ask("refuse_step(\(key), \(writer.name), \(attempt), \(Self.digests(names)))")
            }
        }
        return stored == .null || stored["refused"] != nil ? .none : .some(stored)
    }

    private static func verdict(on error: any Error) -> ToolError {
        if let contended = error as? Contended {
            var verdict = ToolError.stale(contended.names)
            verdict.asksAgain = true
            return verdict
        }
        let cause: any Error = (error as? Refusal)?.cause ?? error
        var verdict: ToolError =
            (error as? Validation.Unconfirmed).map { .stale($0.names) } ?? cause as? ToolError
            ?? .rolledBack(after: cause)
        if verdict.outcome == .unknown { verdict.isUndeclared = true }
        // Class 42 of PostgreSQL's errors is that of wrong statements.
        verdict.isDefect = cause is DecodingError || (cause as? SQLError)?.code.hasPrefix("42") == true
        verdict.outcome = .notApplied
        verdict.coversAllAttempts = true
        return verdict
    }

    private static func digest(_ name: String) -> JSONValue { .string(JSONValue.string(name).digest) }

    private static func digests(_ names: [String]) -> JSONValue { .array(names.map(digest)) }
}
