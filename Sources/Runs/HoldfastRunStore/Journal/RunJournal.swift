import HoldfastCrypto
import HoldfastJobs
import HoldfastLocks
package import HoldfastRedis
package import HoldfastRuntime

/// Writes the journal for the worker that executes the run. No other worker may write what the run does.
///
/// Events are collected and written together, in one round trip. Call ``commit`` before anything takes effect.
package struct RunJournal: Sendable {
    /// The result of a conditional write.
    package enum Answer: Sendable {
        case written
        /// New entries have arrived, or other ``RunJournal/controls``. Nothing was written.
        case news
    }

    private typealias MarkedEvent = (event: JournalEvent, marks: [EntryMark])

    /// What changes together with the new entries.
    private struct Change: Sendable {
        var status: RunStatus?
        /// When the store wakes the run.
        var due: WallTime?
        /// The new memory of the thread.
        var memory: String?
        /// Nothing is written if the run has been woken more often than this.
        var mostWakes: Int?
        /// The run that continues this one after its end.
        var successor: Successor?
        /// Nothing is written unless the store has the ``RunJournal/controls``.
        var checksControls: Bool = false
    }

    /// The most entries of a journal. A run with so many entries is stopped.
    static let longest = 100_000
    package static let fullReason: String = "its journal has reached the limit of \(longest) entries"
    /// The most bytes of one result that a journal keeps. An agent's is cut, and a step's is stored beside the journal.
    package static let largestResult = 1 << 20

    package let run: String
    package let store: RunStore
    package private(set) var activation: Activation
    /// The most ended runs of each status that are kept, or -1.
    let most: Int
    /// The limits that the end of the run applies.
    package var retention: RunRetention = RunRetention()
    /// Whether large results are stored beside the journal.
    package var movesLargeResults: Bool = false
    /// The thread whose memory the end of the run replaces.
    package var thread: String?
    /// A run that waits is woken then at the latest.
    package var deadline: WallTime?
    /// Called when the store has the end of the run.
    package var ended: @Sendable (RunEnd) -> Void = { _ in }
    /// A fencing token, from the run's creation or the first write on. Each proves that this worker has the run, so
    /// every later owner of the run or of its thread gets a larger one.
    package var token: Int64?
    /// Whether the next write begins an activation.
    package var isBeginning: Bool = false
    /// The time of the first write, by the store's clock. Nil also if its first reply was lost.
    package private(set) var began: WallTime?
    /// The mark of the next entry `waiting`, if this process keeps the execution.
    package var keeper: EntryMark?
    /// About the size of the journal in the store.
    package var bytes: Int = 0
    /// How many entries the workers of the run have written.
    package private(set) var position: Int
    /// The number of the last entry that this worker has read or written.
    package private(set) var seen: Int
    /// The number of the last entry on the store, by its last reply.
    private var newest: Int
    /// How often the run had been woken when the store last answered.
    package private(set) var wakes: Int
    /// What the runs below this one had used, and what the runs above it had left, by the store's last reply.
    package private(set) var below: RunBudget?
    package private(set) var leftAbove: RunBudget?
    /// How long this worker has waited for its writes, and between its activations.
    package private(set) var waited: Duration = .zero
    /// The switches and caps as this process has last seen them. The store compares them before each effect.
    package private(set) var controls: EffectControls
    package var effects = EffectTerms()
    private var lastReply: Instant = Instant(nanoseconds: 0)
    private var pending: [MarkedEvent] = []
    /// The pending events end the waits of these followers, so the next write deletes them.
    package var endedFollowers: [JobFollowers] = []

    /// The execution of the run's job. A worker may write while it holds the lease of this execution.
    package struct Activation: Sendable {
        package var queue: String
        package var job: String
        package var execution: String
        /// When the lease ends if it is not renewed.
        package var leaseEnd: @Sendable () -> Instant
        /// Whether workers have died with this job since the run has last got on.
        package var hasCrashed: Bool = false
        /// Gets true before the write that lets the run wait or end, and false if the store does not confirm it.
        var setLeaving: @Sendable (Bool) -> Void = { _ in }

        package init(queue: String, job: String, execution: String, leaseEnd: @escaping @Sendable () -> Instant) {
            self.queue = queue
            self.job = job
            self.execution = execution
            self.leaseEnd = leaseEnd
        }

        package var arguments: [RedisArgument] { [RedisArgument(queue), RedisArgument(job), RedisArgument(execution)] }
    }

    /// - Parameters:
    ///   - owned: ``RunRecord/owned``. The record must have been read before the entries.
    ///   - wakes: ``RunRecord/wakes``.
    ///   - seen: The number of the last entry that the worker has read.
    package init(run: String, store: RunStore, activation: Activation, most: Int, owned: Int, wakes: Int, seen: Int) {
        self.run = run
        self.store = store
        self.activation = activation
        self.most = most
        self.seen = seen
        position = owned
        self.wakes = wakes
        newest = seen
        controls = store.knownControls
    }

    package var hasPending: Bool { !pending.isEmpty }
    package var isFull: Bool { seen >= Self.longest }
    /// The time since the store last told the news of the run.
    package var age: Duration { lastReply.duration(to: store.client.runtime.now) }

    /// Goes on in a later activation. The caller must know that no other worker has written in between.
    package mutating func adopt(_ next: Activation, wakes: Int, after pause: Duration) {
        (activation, self.wakes) = (next, wakes)
        waited += pause
    }

    /// Collects an event for the next ``commit``.
    package mutating func add(_ event: JournalEvent, marks: [EntryMark] = []) {
        guard activation.hasCrashed, event.event.isProgress else { return pending.append((event, marks)) }
        activation.hasCrashed = false
        pending.append((event, marks + [.forgivesCrashes]))
    }

    /// Writes the collected events, and returns new entries that people and other runs have written.
    ///
    /// Retries until the store has answered or the lease has ended. A retry writes nothing twice. A cancelled caller
    /// still completes the write.
    /// - Throws: `RunError.lostOwnership`, `.store`.
    package mutating func commit(summary: RunSummary) async throws(RunError) -> [RunEntry] {
        _ = try await write(adding: [], Change(), summary)
        return try await news()
    }

    /// Writes the collected events and these ones, unless the run was woken since the store last answered.
    /// - Parameter checksControls: Whether the events were judged by ``controls``, which must still be current.
    package mutating func commit(
        unlessWoken events: [JournalEvent], checksControls: Bool, summary: RunSummary
    ) async throws(RunError) -> Answer {
        try await write(
            adding: events.map { ($0, []) }, Change(mostWakes: wakes, checksControls: checksControls), summary)
    }

    /// Asks whether ``controls`` are current, and gets the newer ones if they are not.
    /// - Parameter isHeld: Whether they hold the run, so that their next change must wake it.
    package mutating func confirmControls(isHeld: Bool) async throws(RunError) -> Bool {
        let reply: RedisReply = try await store.call(
            ControlScripts.confirm, [RedisArgument(controls.digest), RedisArgument(isHeld ? run : "")])
        guard let text = reply.array?.first?.text else { return true }
        controls = try store.learnControls(text)
        return false
    }

    /// Lets the run wait, unless it was woken.
    /// - Parameter known: ``wakes`` before the caller looked for the results that the run waits for. One that arrived
    ///   after that has woken the run, and nobody wakes it again. Nil if the run waits for no result.
    package mutating func suspend(
        _ event: RunEvent, until due: WallTime?, after known: Int? = nil, summary: RunSummary
    ) async throws(RunError) -> Answer {
        let change = Change(status: .waiting, due: [due, deadline].compactMap(\.self).min(), mostWakes: known ?? wakes)
        return try await leave(adding: [(JournalEvent(event), keeper.map { [$0] } ?? [])], change, summary)
    }

    /// Writes the end of the run, together with the collected events.
    /// - Parameter last: The last events with their marks.
    package mutating func finish(
        _ last: [(event: RunEvent, marks: [EntryMark])], as status: RunStatus, memory: String?, successor: Successor?,
        summary: RunSummary
    ) async throws(RunError) -> Answer {
        // A message or a cancellation either reaches the run, or its sender gets an error.
        let change: Change = Change(status: status, memory: memory, mostWakes: wakes, successor: successor)
        let answer: Answer = try await leave(adding: last.map { (JournalEvent($0.event), $0.marks) }, change, summary)
        if case .written = answer, case .finished(let end)? = last.last?.event { ended(end) }
        return answer
    }

    /// Reads new entries that people and other runs have written, without writing anything.
    package mutating func look() async throws(RunError) -> [RunEntry] {
        newest = .max
        return try await news()
    }

    /// Asks the store whether the run was woken, and returns the new entries.
    package mutating func poll() async throws(RunError) -> [RunEntry] {
        let reply: RedisReply = try await store.send(
            RedisCommand(
                "HMGET", RedisArgument(store.recordKey(run)), RunField.entries.argument, RunField.wakes.argument))
        let numbers: [Int] = (reply.array ?? []).map { $0.text.flatMap { Int($0) } ?? 0 }
        guard numbers.count == 2 else { throw .damaged("the store gave an unknown reply") }
        newest = max(newest, numbers[0])
        let entries: [RunEntry] = try await news()
        wakes = numbers[1]
        return entries
    }

    /// The new entries that people and other runs have written, if the store has announced any.
    package mutating func news() async throws(RunError) -> [RunEntry] {
        guard newest > seen else { return [] }
        let read: JournalCache.Journal = try await store.journal(of: run, after: seen)
        let entries: [RunEntry] = read.entries
        bytes += read.bytes
        seen = entries.last?.number ?? seen
        newest = seen
        return entries.filter { !$0.event.isOfWorker }
    }

    /// Makes the last write of an activation.
    private mutating func leave(
        adding more: [MarkedEvent], _ change: Change, _ summary: RunSummary
    ) async throws(RunError) -> Answer {
        var hasLeft: Bool = false
        activation.setLeaving(true)
        defer { if !hasLeft { activation.setLeaving(false) } }
        let answer: Answer = try await write(adding: more, change, summary)
        hasLeft = answer == .written
        return answer
    }

    private mutating func write(
        adding more: [MarkedEvent], _ change: Change, _ summary: RunSummary
    ) async throws(RunError) -> Answer {
        let events: [MarkedEvent] = pending + more
        var change: Change = change
        if isBeginning, change.status == nil { change.status = .running }
        if events.isEmpty && change.status == nil { return .written }
        var effects: EffectTerms = effects
        for (entry, _) in events { effects.apply(entry.event, entry.effect) }
        var summary: RunSummary = summary
        summary.effects = effects.terms
        var size: Int = 0
        let start: Instant = store.client.runtime.now
        let reply: RedisReply = try await store.cipher.writing { sealer throws(RunError) in
            let request: (arguments: [RedisArgument], size: Int) = arguments(of: events, change, summary, sealer)
            size = request.size
            return try await ask(request.arguments)
        }
        lastReply = store.client.runtime.now
        waited += start.duration(to: lastReply)
        switch reply.array?.first?.text {
        case "ok", "news":
            guard let parts = reply.array, parts.count >= 5 else { break }
            if parts.count == 7 {
                token = parts[5].text.flatMap { Int64($0) }
                began = parts[6].text.flatMap { Int64($0) }.map(WallTime.init(microseconds:))
            }
            (newest, wakes) = (Int(parts[1].integer ?? 0), Int(parts[2].integer ?? 0))
            (below, leftAbove) = (RunBudget(text: parts[3].text), RunBudget(text: parts[4].text))
            if reply.array?.first?.text == "news" { return .news }
            // If nobody else has written in between, there is nothing to read.
            if newest == seen + events.count { seen = newest }
            position += events.count
            bytes += size
            pending = []
            isBeginning = false
            self.effects = effects
            for followers in exchange(&endedFollowers, with: []) { await followers.discard(in: store) }
            return .written
        case "controls":
            controls = try store.learnControls(reply.array?.last?.text ?? "")
            return .news
        case "lost": throw .lostOwnership(run: run)
        case "taken": throw .otherRequest(run: change.successor?.id ?? "")
        case "gap": throw .forgotten(run: run)
        default: break
        }
        throw .damaged("the store gave an unknown reply")
    }

    /// - Returns: the arguments of ``RunScripts/append``, and about the size of the entries.
    private func arguments(
        of events: [MarkedEvent], _ change: Change, _ summary: RunSummary, _ sealer: Sealer
    ) -> (arguments: [RedisArgument], size: Int) {
        var arguments: [RedisArgument] = [RedisArgument(store.keys.prefix)]
        arguments += RunScripts.Append.arguments {
            switch $0 {
            case .id: RedisArgument(run)
            case .queue: RedisArgument(activation.queue)
            case .job: RedisArgument(activation.job)
            case .execution: RedisArgument(activation.execution)
            case .position: RedisArgument(position)
            case .knownWakes: change.mostWakes.map { RedisArgument($0) } ?? ""
            case .knownControls: change.checksControls ? RedisArgument(controls.digest) : "any"
            case .status: RedisArgument(change.status?.rawValue ?? "")
            case .due: change.due.map { RedisArgument($0.seconds) } ?? ""
            case .successor: change.successor.map { RedisArgument(sealer.successor($0).text) } ?? ""
            case .summary: RedisArgument(summary.json.text)
            case .memory: sealer.seal(text: change.memory ?? "", for: .memory(ofThread: thread ?? ""), as: .text)
            case .mostKept: RedisArgument(most)
            case .retention: RedisArgument(retention.rule)
            }
        }
        var size: Int = 0
        for (entry, marks) in events {
            let kind: String = entry.event.kind
            let (data, whole): (String, String) = movesLargeResults ? entry.stored : (entry.json.text, "")
            size += MemoryLayout<RunEntry>.stride + max(data.utf8.count, whole.utf8.count)
            arguments += RunScripts.Entry.arguments {
                switch $0 {
                case .kind: RedisArgument(kind)
                case .data: RedisArgument(sealer.entry(data, kind, of: run, entry.json))
                case .whole: sealer.seal(text: whole, for: .file(of: run), as: .binary)
                case .marks: marks.isEmpty ? "" : RedisArgument(JSONValue.array(marks.map(sealer.mark)).text)
                }
            }
        }
        arguments.append(sealer.keyIDs)
        return (arguments, size)
    }

    private func ask(_ arguments: [RedisArgument]) async throws(RunError) -> RedisReply {
        do throws(RedisError) {
            if !Task.isCancelled { return try await persist(arguments) }
        } catch {
            guard error.code == .cancelled else { throw .store(error) }
        }
        // A cancelled worker still writes its events. The store ignores those that it already has.
        do {
            return try await store.client.runtime.shielded { [self] in try await persist(arguments) }
        } catch let error as RedisError {
            throw .store(error)
        } catch {
            preconditionFailure("the client throws only RedisError, not \(error)")
        }
    }

    private func persist(_ arguments: [RedisArgument]) async throws(RedisError) -> RedisReply {
        let runtime = store.client.runtime
        var failures = 0
        while true {
            do throws(RedisError) {
                // The store may have been restored since this execution began.
                do throws(RunError) { if store.hasArchiveURL { try await store.checkServer() } } catch {
                    throw error.redis ?? RedisError(.unexpectedReply, .notSent, "\(error)")
                }
                return try await store.client.run(
                    RunScripts.append, keys: [], arguments: arguments, idempotent: true)
            } catch {
                failures += 1
                let pause = runtime.jitter(upTo: .milliseconds(min(20 << min(failures, 6), 1000)))
                // A result that is given up here needs a person, or a second call.
                if !error.isWorthRetrying || runtime.now.advanced(by: pause) >= activation.leaseEnd() { throw error }
                if failures > 1 { ServerWaits.note(error, runtime) }
                try? await runtime.sleep(for: pause)
            }
        }
    }
}
