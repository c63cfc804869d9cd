import HoldfastJobs
import HoldfastRedis

extension AgentRuns {
    /// Sends an event to a run. A workflow keeps it until its code receives it. An agent's model gets it with the next
    /// request. If the workflow has continued as a new run, the newest one gets it.
    ///
    /// - Parameters:
    ///   - name: 1 to 100 bytes.
    ///   - data: At most 1 MiB of JSON.
    ///   - key: An idempotency key. Only the first event with this name and key counts, as long as the run is stored.
    /// - Returns: false if the run already has the event with this key, also after the run's end.
    /// - Throws: ``RunError``: `notFound`, `wrongState` when the run is over, `store`; `invalid` also for a
    ///   framework's agent that does not wait for this event.
    @discardableResult
    public func send(
        _ name: String, _ data: JSONValue = .null, to run: String, key: String? = nil, by: String = ""
    ) async throws(RunError) -> Bool {
        if let recorder = ClientCall.recorder {
            let shown: [String: JSONValue] = ["name": .string(name), "run": .string(run)]
            return try await recorder.record("run.send", shown, content: data) {
                try await send(name, data, to: run, key: key ?? $0, by: by) || key == nil
            }
        }
        let event: RunEvent = RunEvent(sending: name, data, by: by)
        if case .sent = event { try EventRules.check(name, data, limit: RunJournal.largestResult) }
        var digest: String = ""
        if let key { digest = try Self.digest(of: key, [name]) }
        do throws(RunError) { return try await deliver(event, named: name, digest: digest, to: run) } catch {
            guard case .notFound = error, await relayFromOutboxes(run) else { throw error }
        }
        return try await deliver(event, named: name, digest: digest, to: run)
    }

    /// - Parameter scope: The key counts only among the events that share this.
    static func digest(of key: String, _ scope: [String]) throws(RunError) -> String {
        if key.isEmpty { throw .invalid("the key of an event is empty: give it a value, or leave it out") }
        return String(RunNames.digest(JSONValue.texts(scope + [key]).text).prefix(32))
    }

    /// - Parameter digest: Empty for an event without a key.
    /// - Returns: false if the run already has the event.
    func deliver(_ event: RunEvent, named name: String, digest: String, to run: String) async throws(RunError) -> Bool {
        let store: RunStore = try await store.holding(run)
        func attempt(isChecked: Bool) async throws(RunError) -> RedisReply {
            try await store.write(Self.sendScript, isIdempotent: !digest.isEmpty) {
                [
                    RedisArgument(run), RedisArgument(event.kind), $0.entry(event, of: run), RedisArgument(digest),
                    isChecked ? "1" : "",
                ]
            }
        }
        var reply: RedisReply = try await attempt(isChecked: false)
        if reply.text == "new" || reply.text == "framework" {
            // The request of a run that has not begun says all, however many events follow it.
            let entries: [RunEntry] = try await store.entries(of: run, limit: reply.text == "new" ? 1 : nil)
            try Self.check(thatRun: run, receives: name, entries)
            reply = try await attempt(isChecked: true)
        }
        switch reply.text {
        case "none": throw Self.notFound(run)
        case "over":
            throw try await store.refusal(
                ofEnded: run, otherwise: "the run \(run) is over: start another one in its thread")
        case "full": throw .wrongState("the run \(run) takes no more events: \(RunJournal.fullReason)")
        default: return reply.text == "ok"
        }
    }

    /// The next run waits in the thread's line until this one has ended, so all senders' events keep their order.
    package func forward(_ events: [Mailbox.Event], of run: String, _ request: RunRequest) async throws(RunError) {
        var request: RunRequest = request
        // The input of a successor is a state that this run has outgrown.
        if let first = request.link?.first,
            case .created(let original)? = try await store.holding(run).entries(of: first, limit: 1).first?.event
        {
            request.input = original.input
            request.kind?.parameters = original.kind?.parameters
        }
        (request.delay, request.link, request.reads, request.published) = (nil, nil, ReadSet(), [:])
        let next: String = String(RunNames.digest("after \(run)").prefix(16))
        try await start(request, id: next, policy: .queue)
        for event in events {
            do { try await send(event.name, event.data, to: next, key: "\(event.number)") } catch {
                // Somebody has cancelled the next run.
                guard case .wrongState = error else { throw error }
            }
        }
    }

    /// Sends a message to a run. The model gets it with the next request, and a workflow as the event `message`.
    ///
    /// - Throws: ``RunError``: `notFound`, `wrongState` when the run is over, `store`.
    public func say(_ text: String, to run: String, by: String = "") async throws(RunError) {
        try await send(EventRules.message, .string(text), to: run, by: by)
    }

    /// No adapter passes events to its model. Only a tool or a node that waits for one can receive it.
    private static func check(thatRun run: String, receives name: String, _ entries: [RunEntry]) throws(RunError) {
        guard let framework = JournalKind(entries).stated?.framework else { return }
        if CallTable(entries).current.contains(where: { $0.wanted.awaitedEvents.contains(name) && $0.outcome == nil }) {
            return
        }
        throw .invalid(
            "the run \(run) is an agent of \(framework), which would never read \(name.excerpt): start another run in "
                + "its thread, with the policy queue or interrupt")
    }

    static let sendScript: RedisScript = RedisScript(
        ofRuns: "agent.send", parameters: "id kind data digest isChecked",
        contract: """
            Adds an event or a message to a run that has not ended.

            - ARGV: prefix; id; kind and data of the entry; the digest of its name and key, or ''; 1 if the caller knows
              that the run can receive it, or ''.
            - Returns: `ok`; `known` the run has this key; `none` the run does not exist; `over` it has ended; `full`;
              `framework` it is an agent of a framework; `new` it has not begun, and may be one.
            Atomic: either the run gets the event once, or the caller learns that it was too late.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + """
            local question = missingChain($arg.id)
            if question then return question end
            local key, id, first = 'sent:' .. $arg.digest, current($arg.id)
            local known = record(run(id), $run.status, $run.entries, key, $run.summary, $run.keep)
            local isShared = $arg.digest ~= '' and first ~= id
            if not known.status then return 'none' end
            if known[key] and not isShared then return 'known' end
            if isShared and (field(run(first), key) ~= '' or call('ZSCORE', sentKeys(first), key)) then
              return 'known'
            end
            if over[known.status] then return 'over' end
            if tonumber(known.entries) >= \(RunJournal.longest) then return 'full' end
            if $arg.isChecked == '' and not known.summary and first == id then return 'new' end
            if $arg.isChecked == '' and decode(known.summary).framework then return 'framework' end
            if isShared then
              -- A chain has no end, so it forgets a key when an ended run would be gone, but not within a day.
              local age = tonumber(known.keep) < 0 and SEC or math.max(tonumber(known.keep), 86400)
              for _, old in ipairs(call('ZRANGEBYSCORE', sentKeys(first), '-inf', int(SEC - age), 'LIMIT', 0, 100)) do
                call('ZREM', sentKeys(first), old)
                call('HDEL', run(first), $runFamily.reply .. string.sub(old, #'sent:' + 1))
              end
              call('ZADD', sentKeys(first), int(SEC), key)
            end
            if $arg.digest ~= '' then call('HSET', run(id), key, int(known.entries + 1)) end
            write(id, $arg.kind, $arg.data)
            wake(id, '')
            return 'ok'
            """
    ).durable
}
