public import HoldfastRuntime
import Synchronization

/// A client of one Redis server. Any number of tasks share its single pipelined connection, which reconnects
/// automatically. With ``RedisConfiguration/sentinels`` or a ``RedisConfiguration/partition`` the server is whichever
/// is the primary. If it has ``RedisConfiguration/replicas``, replies wait until replicas have what they say.
///
/// Commands of concurrent tasks are sent in batches, and replies arrive in order. Cancelling a task ends only its wait:
/// the server may still execute the command, and the connection stays open.
public final class RedisClient: Sendable {
    public let configuration: RedisConfiguration
    public let runtime: any Runtime
    let link: Link
    let leases: LeasePool
    /// Whether the server is known to let this client use transactions.
    let mayTransact = Atomic<Bool>(false)
    let routing: Mutex<Routing> = Mutex(Routing())
    package let storage: ClientStorage = .init()

    /// Creates a client, which begins to connect immediately. To wait for the connection, call ``ready(within:)``.
    /// - Parameters:
    ///   - scripts: Scripts to load with every new connection, so that calling them needs only one short command.
    ///   - strand: A strand that `transport` made, to be shared with other clients. The default is a new one.
    ///   - observe: Called on the connection's strand; must return quickly.
    public init(
        _ configuration: RedisConfiguration, scripts: [RedisScript] = [],
        transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime(),
        strand: (any Strand)? = nil, observe: @escaping @Sendable (ConnectionEvent) -> Void = { _ in }
    ) {
        self.configuration = configuration
        self.runtime = runtime
        link = Link(
            configuration, transport: transport, runtime: runtime, strand: strand, scripts: scripts, onEvent: observe)
        leases = LeasePool(link: link)
        link.start()
    }

    /// A client of one partition of `whole`. That of the first partition shares its connections.
    init(_ partition: RedisPartition, of whole: RedisClient) {
        var configuration: RedisConfiguration = whole.configuration
        configuration.partition = partition
        (self.configuration, runtime) = (configuration, whole.runtime)
        guard partition.index != 0 else {
            (link, leases) = (whole.link, whole.leases)
            return
        }
        link = Link(
            configuration, transport: whole.link.transport, runtime: runtime, strand: whole.strand,
            watch: whole.link.watch, scripts: whole.link.scripts, onEvent: { _ in })
        leases = LeasePool(link: link)
        link.start()
    }

    /// The server, as `host:port` or as the path of a socket; or its Sentinels or its cluster, as
    /// `host:port,host:port/name`.
    public var server: String { link.server }

    /// The serial context of the connection. Its executor is suited to inner loops, see ``Strand/executor``.
    public var strand: any Strand { link.strand }

    /// The server's information, as read when the current connection was made.
    /// - Throws: The reason why there is no connection now.
    public func serverInfo() throws(RedisError) -> ServerInfo { try link.current().info }

    /// Waits for a connection.
    /// - Throws: The error of the last attempt when there is no connection after `patience`, by default the connect
    ///   timeout and ``RedisConfiguration/failoverTimeout``. `invalidConfiguration` if the installation on a cluster
    ///   has another number of partitions.
    @discardableResult
    public func ready(within patience: Duration? = nil) async throws(RedisError) -> ServerInfo {
        let connection: Link.ReadyConnection =
            if let patience { try await link.connection(patience: patience) } else {
                try await connectionThroughFailover()
            }
        try await checkLayout()
        return connection.info
    }

    /// Waits for a connection, and returns a text that changes when its server restarts or another one takes over.
    package func serverIdentity() async throws(RedisError) -> String {
        let connection: Link.ReadyConnection = try await link.connection(patience: configuration.connectTimeout)
        return "\(connection.pipeline.server) \(connection.info.runID)"
    }

    /// Sends a command and waits for its reply. If there is no connection, the call waits for one, up to the connect
    /// timeout. If too many commands are queued, it waits for room.
    ///
    /// After a lost connection, a command is sent again once if it certainly was not sent, or if it is
    /// ``RedisCommand/idempotent``. Any other command fails with what is known about its effect: `notSent` or
    /// `outcomeUnknown`. During a failover there are more attempts; see ``RedisConfiguration/failoverTimeout``.
    /// - Throws: ``RedisError``. For an error reply, the code is `server`.
    @discardableResult
    public func send(_ command: RedisCommand) async throws(RedisError) -> RedisReply {
        defer { EffectTrace.pass("the command \(command.name) of Redis") }
        return try await sendUntraced(command)
    }

    private func sendUntraced(_ command: RedisCommand) async throws(RedisError) -> RedisReply {
        try await repeating(isIdempotent: command.isIdempotent) { () throws(RedisError) in try await attempt(command) }
    }

    /// Sends several commands in one batch and waits for all replies. Each command has its own result, in the order of
    /// `commands`. The commands share a connection, so the server executes them in order, but not atomically. None is
    /// retried, except that commands which a cluster has turned away are sent again, after the others.
    public func pipeline(_ commands: [RedisCommand]) async throws(RedisError) -> [Result<RedisReply, RedisError>] {
        defer { EffectTrace.pass("a pipeline of Redis") }
        var outcomes: [Result<RedisReply, RedisError>] = try await attempt(commands)
        guard configuration.partition != nil else { return outcomes }
        let since: Instant = runtime.now
        while true {
            let refused: [(index: Int, error: RedisError)] = outcomes.enumerated().compactMap { index, outcome in
                guard case .failure(let error) = outcome, error.outcome == .notSent else { return nil }
                return (index, error)
            }
            guard let first = refused.first, (try? await pause(after: first.error, since: since)) != nil,
                let again = try? await attempt(refused.map { commands[$0.index] })
            else { return outcomes }
            for (command, outcome) in zip(refused, again) { outcomes[command.index] = outcome }
        }
    }

    private func attempt(_ commands: [RedisCommand]) async throws(RedisError) -> [Result<RedisReply, RedisError>] {
        let connection = try await connectionThroughFailover()
        if commands.contains(where: \.needsDurability) { try await checkDurability(on: connection) }
        return await send(commands, on: connection)
    }

    func send(_ commands: [RedisCommand], on connection: Link.ReadyConnection) async -> [Result<RedisReply, RedisError>]
    {
        var promises: [Promise<RedisReply>] = []
        promises.reserveCapacity(commands.count)
        var stop: RedisError?
        for command in commands {
            let promise = Promise<RedisReply>()
            promises.append(promise)
            // In order also means that nothing is executed behind a command that was not sent.
            if let stop {
                promise.resolve(.failure(stop))
                continue
            }
            do {
                try await append(command.encoded, to: connection.pipeline, .promise(promise))
            } catch {
                stop = error
                promise.resolve(.failure(error))
            }
        }
        var outcomes: [Result<RedisReply, RedisError>] = []
        outcomes.reserveCapacity(commands.count)
        for promise in promises {
            do {
                outcomes.append(.success(try await promise.wait(onCancel: cancelled)))
            } catch {
                outcomes.append(.failure(error))
            }
        }
        return outcomes
    }

    /// Runs a script by its digest, or by its source if the server does not know it.
    /// - Parameter idempotent: Whether the script can safely be repeated after an unknown outcome.
    @discardableResult
    public func run(
        _ script: RedisScript, keys: [RedisArgument], arguments: [RedisArgument] = [], idempotent: Bool = false
    ) async throws(RedisError) -> RedisReply {
        try await run(script, keys: keys, arguments: RedisArguments(arguments), idempotent: idempotent)
    }

    @discardableResult
    public func run(
        _ script: RedisScript, keys: [RedisArgument], arguments: RedisArguments, idempotent: Bool = false
    ) async throws(RedisError) -> RedisReply {
        defer { EffectTrace.pass("the script \(script.name) of Redis") }
        return try await call(script) { bySource throws(RedisError) in
            let command: RedisCommand = RedisCommand(
                encoded: script.encodeCall(
                    keys: configuration.declaring(keys), arguments: arguments, bySource: bySource),
                needsDurability: script.needsDurability)
            return try await sendUntraced(idempotent ? command.idempotent : command)
        }
    }

    /// Runs an idempotent script that is ``RedisCommand/splitTolerant``.
    package func runSplitTolerant(
        _ script: RedisScript, arguments: [RedisArgument]
    ) async throws(RedisError) -> RedisReply {
        try await call(script) { bySource throws(RedisError) in
            let command: RedisCommand = script.command(
                keys: configuration.declaring(), arguments: RedisArguments(arguments), bySource: bySource)
            return try await send(command.idempotent.splitTolerant)
        }
    }

    func call(
        _ script: RedisScript, _ send: (_ bySource: Bool) async throws(RedisError) -> RedisReply
    ) async throws(RedisError) -> RedisReply {
        defer { script.requestDigest(from: self) }
        do {
            return try await send(false)
        } catch  where error.serverPrefix == "NOSCRIPT" {
            // Nothing ran: the server only looked the digest up.
            return try await send(true)
        }
    }

    /// Queues a command without waiting, for callers that collect replies in their own sink.
    ///
    /// The call never suspends. If there is no connection or the queue is full, the sink gets the failure (`notSent`)
    /// immediately, on the caller's thread. `suffix` is sent directly after `encoded`, see
    /// ``RedisCommand/encodePrefix(_:_:missing:)``.
    /// - Parameter runID: If given, only this incarnation of the server gets the command.
    public func submit(
        _ encoded: [UInt8], suffix: [UInt8]? = nil, onlyTo runID: String? = nil, to sink: any ReplySink, tag: Int
    ) {
        let refusal = queue(encoded, suffix: suffix, onlyTo: runID, to: sink, tag: tag, holding: false)
        if let refusal { sink.receive(.failed(refusal), tag: tag) }
    }

    /// Works like ``submit(_:suffix:onlyTo:to:tag:)``, but if the command cannot be queued, the result says so and the
    /// sink is not called.
    /// - Parameter holding: The caller, which must be on the strand, calls ``flush()`` after the last of several
    ///   commands, within the same turn. Nothing is written before that.
    package func queue(
        _ encoded: [UInt8], suffix: [UInt8]? = nil, onlyTo runID: String? = nil, to sink: any ReplySink, tag: Int,
        holding: Bool
    ) -> RedisError? {
        let connection: Link.ReadyConnection
        do { connection = try link.current() } catch { return error }
        if let runID, runID != connection.info.runID {
            return RedisError(.disconnected, .notSent, "the server was restarted meanwhile", server: server)
        }
        switch connection.pipeline.append(encoded, suffix: suffix, .sink(sink, tag: tag), holding: holding) {
        case .queued: return nil
        case .full: return overloaded
        case .closed(let error): return error
        }
    }

    /// Reports a server's error that arrived inside a longer reply. If the error says that another server may have
    /// taken this one's place, the client makes a new connection, as after a reply that is an error itself.
    package func noticed(_ error: RedisError) {
        if error.code == .server, RedisError.isOfAnotherServer(error.message) { link.suspect(error.message) }
    }

    /// Replaces the connection, unless it is new. Commands that were sent still get their replies.
    /// - Parameter answer: What suggests that the address may lead to another server now.
    package func reconnect(after answer: String) { link.suspect(answer) }

    /// Writes the queued commands to the socket now instead of in the strand's next turn. Call it only on the strand.
    package func flush() { link.flush() }

    /// Refuses new commands, lets running ones finish for at most `grace`, and closes all connections, including those
    /// lent for blocking commands. The call is idempotent, and every caller waits until the client is closed.
    ///
    /// A client that is released without this call closes its connections immediately, as with no grace.
    public func close(grace: Duration = .seconds(5)) async {
        _ = await ([self] + closeRouting()).concurrentMap { client in
            await client.link.close(grace: grace)
            client.leases.close()
        }
    }

    /// Creates a subscriber to the same server, with a connection of its own. The caller must close it.
    public func subscriber() -> RedisSubscriber { subscriber { _, _ in } }

    /// Creates a subscriber for channels that have this client's hash tag and get their messages by ``publishing``.
    package func shardSubscriber() -> RedisSubscriber {
        subscriber(isSharded: configuration.partition != nil) { _, _ in }
    }

    /// The command that publishes to a ``shardSubscriber()``. PUBLISH would send a message to all nodes of a cluster.
    package var publishing: String { configuration.partition == nil ? "PUBLISH" : "SPUBLISH" }

    package func subscriber(
        isSharded: Bool = false, onRefusal: @escaping @Sendable (_ channel: String, RedisError) -> Void
    ) -> RedisSubscriber {
        let subscriber: RedisSubscriber = RedisSubscriber(beside: link, isSharded: isSharded, onRefusal: onRefusal)
        link.lead(subscriber.link)
        return subscriber
    }

    /// The numbers of commands and batches written on the current connections. Their ratio shows how well commands are
    /// batched.
    public var writeCounters: (commands: Int, batches: Int) {
        let pipelines: [Pipeline] = partitions.compactMap { try? $0.link.current().pipeline }
        return (
            pipelines.reduce(0) { $0 + $1.commandsWritten.load(ordering: .relaxed) },
            pipelines.reduce(0) { $0 + $1.batchesWritten.load(ordering: .relaxed) }
        )
    }

    // MARK: -

    func attempt(_ command: RedisCommand) async throws(RedisError) -> RedisReply {
        let connection = try await link.connection(patience: configuration.connectTimeout)
        if command.needsDurability { try await checkDurability(on: connection) }
        let promise = Promise<RedisReply>()
        try await append(
            command.encoded, to: connection.pipeline, .promise(promise), isSplitTolerant: command.isSplitTolerant)
        return try await promise.wait(onCancel: cancelled)
    }

    /// Queues a command, or several that are to stay together, and waits for room if need be.
    /// - Parameter replies: How many the waiter gets.
    func append(
        _ encoded: [UInt8], suffix: [UInt8]? = nil, to pipeline: Pipeline, _ waiter: Waiter, replies: Int = 1,
        isSplitTolerant: Bool = false
    ) async throws(RedisError) {
        if Task.isCancelled { throw RedisError(.cancelled, .notSent, "cancelled before sending", server: server) }
        while true {
            switch pipeline.append(encoded, suffix: suffix, waiter, replies: replies, isSplitTolerant: isSplitTolerant)
            {
            case .queued: return
            case .full: try await pipeline.room()
            case .closed(let error): throw error
            }
        }
    }

    var cancelled: RedisError {
        RedisError(.cancelled, .outcomeUnknown, "the caller was cancelled", server: server)
    }

    private var overloaded: RedisError {
        RedisError(.overloaded, .notSent, "the bound of queued commands is reached", server: server)
    }
}
