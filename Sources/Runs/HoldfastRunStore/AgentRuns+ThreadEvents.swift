import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Events that find their run by its thread.
extension AgentRuns {
    /// Longer than the senders of webhooks repeat a delivery.
    private static let keyLifetime: Duration = .seconds(7 * 86_400)

    /// Sends an event to the active run of a thread, and starts `request` first if there is none.
    ///
    /// If a workflow that was started in this way completes with events of a name that it has waited for, a new run
    /// gets them. So its code can end when it is idle, and loses no event.
    /// - Parameter key: An idempotency key. For seven days, only the thread's first event with this name and key
    ///   counts, also after its run has ended.
    /// - Returns: the id of the run that has the event.
    /// - Throws: ``RunError``: `invalid` without a thread, `threadBusy` if the active run has another name, `store`.
    @discardableResult
    public func send(
        _ name: String, _ data: JSONValue = .null, orStart request: RunRequest, key: String? = nil, by: String = ""
    ) async throws(RunError) -> String {
        guard let thread = request.thread else { throw .invalid("the event needs a thread, by which it finds its run") }
        if key?.isEmpty == true { throw .invalid("the key of an event is empty: give it a value, or leave it out") }
        try EventRules.check(name, data, limit: RunJournal.largestResult)
        if let recorder = ClientCall.recorder {
            let shown: [String: JSONValue] = ["name": .string(name), "thread": .string(thread)]
            return try await recorder.record("thread.send", shown, content: data) {
                try await send(name, data, orStart: request, key: key ?? $0, by: by)
            }
        }
        let digest: String? = key.map { String(RunNames.digest(JSONValue.texts([thread, name, $0]).text).prefix(32)) }
        // All deliveries of a key go to one run, which takes it once. Another is chosen only if that run has ended
        // without the event, and so can never get it.
        var run: String = try await recipient(of: digest, replacing: "", with: "")
        var isRepeated: Bool = !run.isEmpty
        while true {
            if !run.isEmpty {
                do {
                    try await send(name, data, to: run, key: key, by: by)
                    return run
                } catch {
                    if case .notFound = error, isRepeated { return run }
                    guard case .wrongState = error, try await info(latest(of: run))?.status.isOver != false else {
                        throw error
                    }
                }
            }
            run = try await recipient(of: digest, replacing: run, with: try await activeRun(for: request, by: by))
            isRepeated = false
        }
    }

    private func activeRun(for wanted: RunRequest, by: String) async throws(RunError) -> String {
        var request: RunRequest = wanted
        request.forwardsEvents = true
        do { return try await start(request, by: by).id } catch {
            guard case .threadBusy(_, let active) = error else { throw error }
            if let other = try await info(active), other.agent != request.agent { throw error }
            return active
        }
    }

    /// - Parameter digest: Nil for an event without a key, whose recipient nobody remembers.
    private func recipient(of digest: String?, replacing old: String, with new: String) async throws(RunError) -> String
    {
        guard let digest else { return new }
        let part: RunStore = store.part(in: client.partition(hashing: digest))
        let arguments: [RedisArgument] = [digest, old, new].map { RedisArgument($0) }
        return try await part.call(Self.recipientScript, arguments + [RedisArgument(Self.keyLifetime.milliseconds)])
            .text ?? ""
    }

    static let recipientScript: RedisScript = RedisScript(
        ofRuns: "agent.recipient", parameters: "digest known new lifetime",
        contract: """
            Names the run that gets all deliveries of an event, unless another sender has just done so.

            - ARGV: prefix; the digest of the thread, the name and the key; the recipient that the caller knows, or '';
              the new one, or '' to change nothing; for how many ms it is remembered.
            - Returns: the recipient, or ''.
            Atomic: of two senders that replace the same recipient, both learn the first one's choice.
            """,
        RunLua.prelude + """
            local key = $runKey.recipient($arg.digest)
            local known = call('GET', key) or ''
            if known ~= $arg.known or $arg.new == '' then return known end
            call('SET', key, $arg.new, 'PX', $arg.lifetime)
            return $arg.new
            """)
}
