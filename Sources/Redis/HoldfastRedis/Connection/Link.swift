import HoldfastRuntime
import Synchronization

/// Keeps one connection to one server: connects, shakes hands, and after a loss tries again for ever with jittered
/// back-off, until it is closed. Driven by the strand's callbacks; needs no task of its own.
///
/// With Sentinels or a cluster, the server is the one that they name, and the link leaves it as soon as they stop
/// naming it.
final class Link: @unchecked Sendable {
    // @unchecked: everything marked "strand" is touched on the strand only; the rest is immutable or locked.

    private enum Phase {
        case connecting
        case ready(ReadyConnection)
        case closed
    }

    /// What any task may ask.
    private struct Shared {
        var phase = Phase.connecting
        var lastFailure: RedisError?
        var hasFailed: Bool = false
        /// Who waits for a connection, by order of arrival.
        var waiting: [Int: Promise<ReadyConnection>] = [:]
        var arrivals = 0

        mutating func takeWaiting() -> [Promise<ReadyConnection>] {
            defer { waiting = [:] }
            return waiting.sorted { $0.key < $1.key }.map(\.value)
        }
    }

    /// An object, so that looking at it for every command copies one reference.
    final class ReadyConnection: Sendable {
        let pipeline: Pipeline
        let info: ServerInfo
        /// When the server's settings were last found to keep acknowledged writes; nil if they were not.
        let safeSince: Mutex<Instant?>
        /// When it was made, if the link had lost a connection or had found no server before.
        let outageEnd: Instant?

        init(pipeline: Pipeline, info: ServerInfo, safeSince: Instant? = nil, outageEnd: Instant? = nil) {
            self.pipeline = pipeline
            self.info = info
            self.safeSince = Mutex(safeSince)
            self.outageEnd = outageEnd
        }
    }

    let configuration: RedisConfiguration
    let strand: any Strand
    let transport: any ByteTransport
    let runtime: any Runtime
    let scripts: [RedisScript]
    let watch: PrimaryWatch?
    private let shared = Mutex(Shared())
    private let onEvent: @Sendable (ConnectionEvent) -> Void
    /// Runs on the strand before anyone else may use a new connection.
    private let prepare: @Sendable (Pipeline) -> Void

    private struct Follower { weak var link: Link? }
    private struct Companion { weak var pipeline: Pipeline? }

    // strand
    private var followers: [Follower] = []
    private var companions: [Companion] = []
    private var attempt: Pipeline?
    private var backoff: Backoff
    /// When `attempt` became usable; nil before.
    private var readySince: Instant?
    private var hasSeenOutage: Bool = false
    private var timer: (any StrandTimer)?
    /// Who waits for the end of the last connection.
    private var closing: [Promise<Void>] = []

    /// - Parameter watch: The watch of another link to the same store, to share it.
    init(
        _ configuration: RedisConfiguration, transport: any ByteTransport, runtime: any Runtime,
        strand: (any Strand)? = nil, watch: PrimaryWatch? = nil, scripts: [RedisScript],
        onEvent: @escaping @Sendable (ConnectionEvent) -> Void,
        prepare: @escaping @Sendable (Pipeline) -> Void = { _ in }
    ) {
        self.configuration = configuration
        self.transport = transport
        self.runtime = runtime
        self.scripts = scripts
        self.watch = watch ?? PrimaryWatch(configuration, transport: transport, runtime: runtime)
        self.onEvent = onEvent
        self.prepare = prepare
        self.strand = strand ?? transport.makeStrand()
        backoff = Backoff(first: configuration.firstBackoff, maximum: configuration.maximumBackoff)
    }

    var server: String { configuration.location }

    /// Whether a connection or an attempt to make one has ever failed.
    var hasFailed: Bool { shared.withLock { $0.hasFailed } }

    func start() {
        watch?.add(ObjectIdentifier(self)) { [weak self, strand] in
            strand.execute { [weak self] in self?.primaryChanged() }
        }
        strand.execute { self.connect() }
    }

    /// The configuration of a connection to this address.
    func configuration(for address: RedisAddress) -> RedisConfiguration {
        var configuration: RedisConfiguration = configuration
        configuration.address = address
        return configuration
    }

    // Nobody holds the link any more, so nobody would ever end its connection.
    deinit {
        watch?.remove(ObjectIdentifier(self))?.cancel()
        timer?.cancel()
        guard let pipeline = attempt else { return }
        let error = RedisError(.closed, .notSent, "the client is gone", server: server)
        strand.execute { pipeline.end(error) }
    }

    /// The connection if it stands now; otherwise why not, as a command that was not sent.
    func current() throws(RedisError) -> ReadyConnection {
        try shared.withLock { shared throws(RedisError) -> ReadyConnection in
            switch shared.phase {
            case .ready(let connection): return connection
            case .closed: throw closedError
            case .connecting: throw (shared.lastFailure ?? notConnected).asNotSent()
            }
        }
    }

    /// Waits for the connection, at most `patience`; then throws the last attempt's failure.
    func connection(patience: Duration) async throws(RedisError) -> ReadyConnection {
        let ready = try shared.withLock { shared throws(RedisError) -> ReadyConnection? in
            switch shared.phase {
            case .ready(let connection): return connection
            case .closed: throw closedError
            case .connecting: return nil
            }
        }
        if let ready { return ready }
        // A command that fetches a token may take longer than a server may take to answer.
        await configuration.passwordSource?.firstRead()
        let promise = Promise<ReadyConnection>()
        guard let ticket = enqueue(promise) else { return try await connection(patience: patience) }
        let timer = strand.schedule(after: patience) { [weak self] in self?.giveUp(promise) }
        defer {
            timer.cancel()
            shared.withLock { $0.waiting[ticket] = nil }
        }
        return try await promise.wait(
            onCancel: RedisError(.cancelled, .notSent, "cancelled while connecting", server: server))
    }

    /// Nil when the phase changed meanwhile.
    private func enqueue(_ promise: Promise<ReadyConnection>) -> Int? {
        shared.withLock { shared in
            guard case .connecting = shared.phase else { return nil }
            shared.arrivals += 1
            shared.waiting[shared.arrivals] = promise
            return shared.arrivals
        }
    }

    private func giveUp(_ promise: Promise<ReadyConnection>) {
        let failure = shared.withLock { $0.lastFailure } ?? notConnected
        promise.resolve(.failure(failure.asNotSent()))
    }

    private var notConnected: RedisError { RedisError(.unreachable, .notSent, "not connected yet", server: server) }
    private var closedError: RedisError { RedisError(.closed, .notSent, "the client is closed", server: server) }

    /// See ``Pipeline/suspect(_:)``.
    func suspect(_ answer: String) { strand.execute { self.attempt?.suspect(answer) } }

    /// Makes another link reconnect when this one suspects a failover. A subscriber sends no write that could tell it.
    func lead(_ other: Link) {
        strand.execute { self.followers = self.followers.filter { $0.link != nil } + [Follower(link: other)] }
    }

    // MARK: - On the strand

    /// Ends another connection to the primary too when the watch stops naming its server.
    func accompany(_ pipeline: Pipeline) {
        guard watch != nil else { return }
        companions = companions.filter { $0.pipeline != nil } + [Companion(pipeline: pipeline)]
        leaveIfReplaced(pipeline)
    }

    private func primaryChanged() {
        for pipeline in companions.compactMap(\.pipeline) + [attempt].compactMap(\.self) { leaveIfReplaced(pipeline) }
        guard attempt == nil else { return }
        timer?.cancel()
        backoff.reset()
        connect()
    }

    private func leaveIfReplaced(_ pipeline: Pipeline) {
        guard let primary = watch?.primary(for: configuration), primary != .success(pipeline.address) else { return }
        let message: String =
            configuration.partition == nil ? "the Sentinels are replacing this primary" : "another node has taken over"
        let error: RedisError = RedisError(.disconnected, .notSent, message, server: pipeline.server)
        guard configuration.partition != nil, case .success = primary, pipeline === attempt, readySince != nil else {
            return pipeline.end(error)
        }
        // A node that has handed its slot on still answers, so the commands under way need not end as unknown.
        pipeline.retire(error, grace: .seconds(1))
    }

    private func connect() {
        guard attempt == nil, case .connecting = shared.withLock({ $0.phase }) else { return }
        let configuration: RedisConfiguration
        let primary: Result<RedisAddress, RedisError>? = watch?.primary(for: self.configuration)
        do { configuration = self.configuration(for: try primary?.get() ?? self.configuration.address) } catch {
            if watch?.hasNamedPrimary == true { hasSeenOutage = true }
            // The watch reports when there is a primary.
            return shared.withLock { $0.lastFailure = error }
        }
        let pipeline = Pipeline(
            configuration, strand: strand, runtime: runtime,
            onOpen: { [weak self] in self?.shakeHands() },
            onEnd: { [weak self] error in self?.lost(error) })
        pipeline.onTurnedAway = { [watch] in watch?.doubts.signal() }
        attempt = pipeline
        timer = strand.schedule(after: configuration.connectTimeout) { [weak pipeline] in pipeline?.giveUpConnecting() }
        open(pipeline)
    }

    private func shakeHands() {
        guard let pipeline = attempt else { return }
        shakeHands(on: pipeline, scripts: scripts) { [weak self] in self?.established(pipeline, $0, $1) }
    }

    private func established(_ pipeline: Pipeline, _ info: ServerInfo, _ promise: StorePromise?) {
        timer?.cancel()
        readySince = runtime.now
        prepare(pipeline)
        let connection = ReadyConnection(
            pipeline: pipeline, info: info, safeSince: promise?.risks.isEmpty == true ? readySince : nil,
            outageEnd: hasSeenOutage ? readySince : nil)
        let waiting = shared.withLock { shared -> [Promise<ReadyConnection>]? in
            guard case .connecting = shared.phase else { return nil }
            shared.phase = .ready(connection)
            return shared.takeWaiting()
        }
        guard let waiting else { return pipeline.end(closedError) }
        onEvent(.connected(info))
        for promise in waiting { promise.resolve(.success(connection)) }
    }

    private func lost(_ error: RedisError) {
        timer?.cancel()
        if attempt?.retirement != nil { for follower in followers { follower.link?.suspect("it is no primary") } }
        (attempt, hasSeenOutage) = (nil, true)
        // A server that takes connections only to drop them must not be asked again at once, for ever.
        if let readySince, readySince.duration(to: runtime.now) >= configuration.maximumBackoff { backoff.reset() }
        let wasReady = readySince != nil
        var error: RedisError = error
        if !wasReady, error.code == .disconnected, !configuration.secure, watch == nil,
            case .tcp = configuration.address
        {
            error = RedisError(
                error.code, error.outcome, error.message + "; if it wants TLS, use rediss://", server: server)
        }
        readySince = nil
        let isClosed = shared.withLock { shared in
            if case .closed = shared.phase { return true }
            shared.phase = .connecting
            (shared.lastFailure, shared.hasFailed) = (error, true)
            return false
        }
        if isClosed { return reportClosed() }
        watch?.doubts.signal()
        let pause = backoff.next(runtime)
        onEvent(wasReady ? .disconnected(error) : .attemptFailed(error, pause: pause))
        timer = strand.schedule(after: pause) { [weak self] in self?.connect() }
    }

    // MARK: - Closing

    /// Refuses new commands at once, lets unanswered ones finish for at most `grace`, then ends the connection.
    /// Returns when it has ended, for every caller; the last call's grace counts.
    func close(grace: Duration) async {
        let waiting = shared.withLock { shared in
            shared.phase = .closed
            return shared.takeWaiting()
        }
        for promise in waiting { promise.resolve(.failure(closedError)) }
        let done = Promise<Void>()
        strand.execute { self.drain(within: grace, done) }
        // Cancellation must not leave the connection behind: the strand finishes the closing by itself.
        try? await done.wait(onCancel: closedError)
        await watch?.remove(ObjectIdentifier(self))?.end()
    }

    /// Hands what is queued to the socket, also while the link is being closed. On the strand only.
    func flush() {
        assert(strand.isCurrent, "a link is flushed on its strand")
        attempt?.drain()
    }

    private func drain(within grace: Duration, _ done: Promise<Void>) {
        timer?.cancel()
        guard let pipeline = attempt else { return done.resolveVoid() }
        closing.append(done)
        // A handshake under way is nobody's command.
        guard readySince != nil, grace > .zero, pipeline.outstanding > 0 else { return pipeline.end(closedError) }
        let end: @Sendable () -> Void = { [weak pipeline, closedError] in pipeline?.end(closedError) }
        pipeline.onIdle = end
        timer = strand.schedule(after: grace, end)
    }

    // Behind the present call, so that every waiter of the pipeline is answered first.
    private func reportClosed() {
        let closing = self.closing
        self.closing = []
        strand.execute { for promise in closing { promise.resolveVoid() } }
    }
}

/// Feeds a handshake's replies to its state machine and reports the first final verdict.
final class HandshakeSink: ReplySink, @unchecked Sendable {
    // @unchecked: lives on one connection's strand.
    private var handshake: Handshake
    private let pipeline: Pipeline
    private var report: ((Handshake.Verdict) -> Void)?

    init(_ handshake: Handshake, on pipeline: Pipeline, report: @escaping (Handshake.Verdict) -> Void) {
        self.handshake = handshake
        self.pipeline = pipeline
        self.report = report
    }

    func start() { for command in handshake.commands { send(command) } }

    private func send(_ command: [UInt8]) { _ = pipeline.append(command, .sink(self, tag: 0)) }

    func receive(_ outcome: ReplyOutcome, tag: Int) {
        // A failed connection reports through its pipeline's end.
        guard let report, case .reply(let cursor) = outcome else { return }
        let verdict = handshake.receive(cursor.materialized())
        if case .pending = verdict { return }
        if case .asks(let commands) = verdict { return commands.forEach(send) }
        self.report = nil
        report(verdict)
    }
}
