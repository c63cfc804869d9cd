public import HoldfastRuntime
import Synchronization

/// A pub/sub subscriber with its own connection. It subscribes again after every reconnection.
///
/// Redis delivers a pub/sub message at most once. Between `.subscribed` and the next `.interrupted`, a reader that
/// keeps up sees every message (see ``bufferLimit``). If you wait for something, also check for it yourself after an
/// interruption, and at intervals. A dead connection without an error is noticed after the idle interval plus the
/// command timeout, because the server is sent a PING.
public final class RedisSubscriber: Sendable {
    public enum Event: Sendable, Hashable {
        /// The subscription is active. Messages published before may have been missed.
        case subscribed
        case message([UInt8])
        /// The connection was lost and is being renewed.
        case interrupted
    }

    /// The maximum number of unread events per reader of a channel. After it, the oldest events are dropped.
    public static let bufferLimit = 1024

    private let core: Core
    let link: Link

    /// - Parameters:
    ///   - onRefusal: Called with a channel that the server refuses, for example because of an ACL; the channel's
    ///     streams end. Called on the connection's strand; must return quickly.
    ///   - observe: Called when the connection changes, on the connection's strand; must return quickly.
    public init(
        _ configuration: RedisConfiguration, transport: any ByteTransport = NIOTransport(),
        runtime: any Runtime = LiveRuntime(),
        onRefusal: @escaping @Sendable (_ channel: String, RedisError) -> Void = { _, _ in },
        observe: @escaping @Sendable (ConnectionEvent) -> Void = { _ in }
    ) {
        core = Core(server: configuration.location, onRefusal: onRefusal)
        link = Self.link(configuration, transport, runtime, core, observe)
        link.start()
    }

    /// A subscriber to the server of a client's link.
    /// - Parameter isSharded: Whether the channels belong to the slot of the link's partition (SSUBSCRIBE).
    init(beside other: Link, isSharded: Bool, onRefusal: @escaping @Sendable (_ channel: String, RedisError) -> Void) {
        core = Core(server: other.server, shard: isSharded ? other.configuration.partition : nil, onRefusal: onRefusal)
        link = Self.link(other.configuration, other.transport, other.runtime, core, watch: other.watch) { _ in }
        link.start()
    }

    private static func link(
        _ configuration: RedisConfiguration, _ transport: any ByteTransport, _ runtime: any Runtime, _ core: Core,
        watch: PrimaryWatch? = nil, _ observe: @escaping @Sendable (ConnectionEvent) -> Void
    ) -> Link {
        // A connection that listens cannot write, and messages promise nothing.
        var configuration: RedisConfiguration = configuration
        configuration.replicas = 0
        return Link(
            configuration, transport: transport, runtime: runtime, watch: watch, scripts: [],
            onEvent: { event in
                if case .disconnected = event { core.disconnected() }
                observe(event)
            },
            prepare: { core.connected($0) })
    }

    // Nobody can publish into the streams any more; their readers must not wait for ever.
    deinit { core.finish() }

    /// The messages published to `channel` from now on. The stream ends when the consumer stops iterating, when the
    /// server refuses the channel, and when the subscriber closes.
    public func messages(on channel: String) -> AsyncStream<Event> {
        let key = Array(channel.utf8)
        let (stream, continuation) = AsyncStream.makeStream(
            of: Event.self, bufferingPolicy: .bufferingNewest(Self.bufferLimit))
        if let id = core.add(continuation, to: key) {
            continuation.onTermination = { [weak core] _ in core?.remove(id, from: key) }
        } else {
            continuation.finish()
        }
        return stream
    }

    /// Whether there is a connection, now or within `patience`.
    package func connects(within patience: Duration) async -> Bool {
        (try? await link.connection(patience: patience)) != nil
    }

    /// Ends all streams and closes the connection. The call is idempotent.
    public func close() async {
        core.finish()
        await link.close(grace: .zero)
    }
}

extension RedisSubscriber {
    /// The subscriptions together with the connection that they are asked of, under one lock: the order in which
    /// listeners come and go is the order in which the server hears of it.
    private final class Core: Sendable {
        typealias Listener = AsyncStream<Event>.Continuation

        private struct State {
            var subscriptions = Subscriptions<Listener>()
            var connection: Pipeline?
            var isFinished = false
        }

        private let state = Mutex(State())
        private let server: String
        private let shard: RedisPartition?
        private let onRefusal: @Sendable (String, RedisError) -> Void

        init(server: String, shard: RedisPartition? = nil, onRefusal: @escaping @Sendable (String, RedisError) -> Void)
        {
            self.server = server
            self.shard = shard
            self.onRefusal = onRefusal
        }

        /// Nil after the end.
        func add(_ listener: Listener, to channel: [UInt8]) -> Int? {
            state.withLock { state in
                guard !state.isFinished else { return nil }
                let (id, request) = state.subscriptions.add(listener, to: channel)
                if state.subscriptions.isEstablished(channel) { listener.yield(.subscribed) }
                if let request { ask(request, &state) }
                return id
            }
        }

        func remove(_ id: Int, from channel: [UInt8]) {
            state.withLock { state in
                if let request = state.subscriptions.remove(id, from: channel) { ask(request, &state) }
            }
        }

        func finish() {
            let listeners = state.withLock { state in
                state.isFinished = true
                state.connection = nil
                return state.subscriptions.removeAll()
            }
            for listener in listeners { listener.finish() }
        }

        // Without a connection nothing is lost: the next one is asked for all that is wanted then.
        private func ask(_ request: Subscriptions<Listener>.Request, _ state: inout State) {
            guard let connection = state.connection else { return }
            let verb = if case .subscribe = request { "SUBSCRIBE" } else { "UNSUBSCRIBE" }
            let command = RESPEncoder.encode(shard == nil ? verb : "S" + verb, [RedisArgument(request.channel)])
            switch connection.append(command, nil) {
            case .queued: state.subscriptions.sent(request)
            case .closed: break
            case .full:
                // A server that takes no bytes: begin anew rather than forget a request.
                state.connection = nil
                connection.endSoon(
                    RedisError(.overloaded, .notSent, "too many subscriptions queued", server: connection.server))
            }
        }

        // MARK: - On the strand

        func connected(_ pipeline: Pipeline) {
            pipeline.onPush = { [weak self, weak pipeline] cursor in
                if let self, let pipeline { self.receive(cursor, on: pipeline) }
            }
            state.withLock { state in
                guard !state.isFinished else { return }
                state.connection = pipeline
                for request in state.subscriptions.connected() { ask(request, &state) }
            }
        }

        func disconnected() {
            let listeners = state.withLock { state in
                state.connection = nil
                state.subscriptions.disconnected()
                return state.subscriptions.all
            }
            for listener in listeners { listener.yield(.interrupted) }
        }

        private func receive(_ cursor: ReplyCursor, on pipeline: Pipeline) {
            if cursor.kind == .error { return refused(cursor.text, on: pipeline) }
            // The answer to a sign of life while nothing is subscribed.
            if cursor.kind == .status { return }
            guard let kind = cursor.scalar(at: 0)?.text, let name = cursor.scalar(at: 1)?.rawBytes else {
                return violated(pipeline, "a push of unknown form")
            }
            let channel = Array(name)
            switch kind {
            case "message", "smessage":
                guard let payload = cursor.scalar(at: 2)?.rawBytes else {
                    return violated(pipeline, "a message without payload")
                }
                let message = Array(payload)
                let listeners = state.withLock { $0.subscriptions.listeners(of: channel) }
                for listener in listeners { listener.yield(.message(message)) }
            case "subscribe", "ssubscribe": confirmed(.subscribe(channel), on: pipeline)
            case "unsubscribe": confirmed(.unsubscribe(channel), on: pipeline)
            case "sunsubscribe":
                // A node ends the subscriptions by itself when their slot leaves it.
                if state.withLock({ $0.subscriptions.confirmed(.unsubscribe(channel)) }) == nil { moved(pipeline) }
            default: break
            }
        }

        /// The next connection subscribes again, on the node that has the slot then.
        private func moved(_ pipeline: Pipeline) {
            pipeline.end(RedisError(.disconnected, .notSent, "another node has taken over", server: server))
        }

        private func confirmed(_ request: Subscriptions<Listener>.Request, on pipeline: Pipeline) {
            guard let listeners = state.withLock({ $0.subscriptions.confirmed(request) }) else {
                return violated(pipeline, "a confirmation without a request")
            }
            for listener in listeners { listener.yield(.subscribed) }
        }

        private func refused(_ text: String, on pipeline: Pipeline) {
            if shard?.isTurnedAway(text) == true { return moved(pipeline) }
            if RedisError.isTemporary(text) { return postponed(text, on: pipeline) }
            guard let refused = state.withLock({ $0.subscriptions.refused() }) else {
                return violated(pipeline, text)
            }
            let channel = String(decoding: refused.channel, as: UTF8.self)
            onRefusal(channel, RedisError(.server, .answered, text, server: server))
            for listener in refused.listeners { listener.finish() }
        }

        /// The server did not subscribe or did not answer a PING, but will later.
        private func postponed(_ text: String, on pipeline: Pipeline) {
            // While its disk fails, Redis refuses PING with MISCONF, but accepts subscriptions. An error is also a sign
            // of life.
            guard !text.hasPrefix("MISCONF"), state.withLock({ $0.subscriptions.isAsking }) else { return }
            // The next connection subscribes again to everything that is wanted.
            pipeline.end(RedisError(.disconnected, .notSent, "the server is busy (\(text))", server: server))
        }

        private func violated(_ pipeline: Pipeline, _ problem: String) {
            let message = "sent an invalid pub/sub message: \(problem.prefix(120))"
            pipeline.end(RedisError(.protocolViolation, .outcomeUnknown, message, server: server))
        }
    }
}
