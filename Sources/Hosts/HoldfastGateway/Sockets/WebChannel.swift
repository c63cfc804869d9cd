import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import NIOHTTPTypes
import NIOHTTPTypesHTTP1
import NIOWebSocket
import Synchronization

/// A connection that speaks HTTP/1.1, or WebSocket if its first request asks for that and may have it.
///
/// A request that may not open a socket goes on as an ordinary one, and is refused as such.
struct WebChannel: ServerChildChannel, HTTPChannelHandler {
    /// Handles a socket after it is open.
    typealias Visit = @Sendable (Socket) async throws -> Void

    enum Spoken: Sendable {
        case http(NIOAsyncChannel<HTTPRequestPart, HTTPResponsePart>)
        case socket(NIOAsyncChannel<WebSocketFrame, WebSocketFrame>, Visit)
    }

    struct Value: ServerChildChannelValue {
        let channel: any Channel
        let spoken: EventLoopFuture<Spoken>
    }

    let responder: HTTPChannelHandler.Responder
    let limits: GatewayLimits
    /// Decides whether a request may open a socket. Nil if not.
    let admit: @Sendable (HTTPRequest, any Channel) async -> Visit?
    /// Where to handle the requests of a connection. Nil for Swift's global pool.
    let executor: @Sendable (any Channel) -> (any TaskExecutor)?

    /// A connection without a request ends after this time.
    private static let idleTimeout = TimeAmount.seconds(75)

    /// The runtime of Swift 6.3 can crash if two threads instantiate NIO's generic handlers for the first time at once.
    /// That happens when clients reconnect to a restarted gateway, so the event loops take turns.
    private static let setupLock = Mutex(())

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        channel.eventLoop.makeCompletedFuture {
            try Self.setupLock.withLock { _ in try addHandlers(to: channel, logger) }
        }
    }

    private func addHandlers(to channel: any Channel, _ logger: Logger) throws -> Value {
        let admitted = Admitted()
        let upgrader = NIOTypedWebSocketServerUpgrader<Spoken>(
            maxFrameSize: limits.bodyBytes,
            // Only requests that were admitted get here, see UpgradeCheck.
            shouldUpgrade: { channel, _ in channel.eventLoop.makeSucceededFuture([:]) },
            upgradePipelineHandler: { channel, _ in
                channel.eventLoop.makeCompletedFuture { try speakWebSocket(channel, admitted) }
            })
        var configuration = NIOUpgradableHTTPServerPipelineConfiguration<Spoken>(
            upgradeConfiguration: .init(upgraders: [upgrader]) { channel in
                channel.eventLoop.makeCompletedFuture { try speakHTTP(channel, logger) }
            })
        configuration.enablePipelining = false
        configuration.enableErrorHandling = false
        configuration.enableResponseHeaderValidation = false
        configuration.decoderConfiguration.maxHeaderFieldSize = limits.headerBytes
        configuration.decoderConfiguration.maxHeaderListSize = limits.headerBytes
        configuration.decoderConfiguration.maxHeaderFieldCount = 200
        let pipeline = channel.pipeline.syncOperations
        let spoken = try pipeline.configureUpgradableHTTPServerPipeline(configuration: configuration)
        let upgrades = try pipeline.handler(type: NIOTypedHTTPServerUpgradeHandler<Spoken>.self)
        try pipeline.addHandler(UpgradeCheck(admit, admitted), position: .before(upgrades))
        try pipeline.addHandler(FirstRequestHandler(timeout: Self.idleTimeout), name: FirstRequestHandler.name)
        return Value(channel: channel, spoken: spoken)
    }

    private func speakHTTP(_ channel: any Channel, _ logger: Logger) throws -> Spoken {
        let pipeline = channel.pipeline.syncOperations
        pipeline.removeHandler(name: FirstRequestHandler.name, promise: nil)
        try pipeline.addHandlers([
            HTTP1ToHTTPServerCodec(secure: false),
            HTTPConnectionStateHandler(idleTimeout: .init(Self.idleTimeout), logger: logger),
        ])
        return .http(
            try NIOAsyncChannel(
                wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true)))
    }

    private func speakWebSocket(_ channel: any Channel, _ admitted: Admitted) throws -> Spoken {
        guard let visit = admitted.visit.withLock({ $0 }) else { throw ChannelError.operationUnsupported }
        let pipeline = channel.pipeline.syncOperations
        pipeline.removeHandler(name: FirstRequestHandler.name, promise: nil)
        try pipeline.addHandler(
            NIOWebSocketFrameAggregator(
                minNonFinalFragmentSize: 0, maxAccumulatedFrameCount: 1024, maxAccumulatedFrameSize: limits.bodyBytes))
        return .socket(try NIOAsyncChannel(wrappingChannelSynchronously: channel), visit)
    }

    func handle(value: Value, logger: Logger) async {
        await withTaskCancellationHandler {
            // A connection that ends before its first request has nothing to say.
            guard let spoken = try? await value.spoken.get() else { return }
            await withTaskExecutorPreference(executor(value.channel)) {
                switch spoken {
                case .http(let channel): await handleHTTP(asyncChannel: channel, logger: logger)
                case .socket(let channel, let visit):
                    try? await channel.executeThenClose { inbound, outbound in
                        try await visit(Socket(inbound: inbound, outbound: outbound))
                    }
                }
            }
        } onCancel: {
            value.channel.close(mode: .all, promise: nil)
        }
    }

    /// The handler that the check of a request has allowed. It starts after the answer.
    fileprivate final class Admitted: Sendable { let visit = Mutex<Visit?>(nil) }
}

/// Decides about a first request that asks for another protocol. If it gets none, it goes on as an ordinary request:
/// the next handler would lose a request that it refuses.
private final class UpgradeCheck: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart

    private let admit: @Sendable (HTTPRequest, any Channel) async -> WebChannel.Visit?
    private let admitted: WebChannel.Admitted
    /// The parts that have arrived during the check. Nil before and after it.
    private var waiting: [HTTPServerRequestPart]?

    init(
        _ admit: @escaping @Sendable (HTTPRequest, any Channel) async -> WebChannel.Visit?,
        _ admitted: WebChannel.Admitted
    ) {
        self.admit = admit
        self.admitted = admitted
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let part = unwrapInboundIn(data)
        if waiting != nil {
            waiting?.append(part)
        } else if case .head(let head) = part, head.headers.contains(name: "Upgrade") {
            waiting = []
            check(head, context)
        } else {
            context.fireChannelRead(data)
            context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
        }
    }

    private func check(_ head: HTTPRequestHead, _ context: ChannelHandlerContext) {
        let (admit, channel) = (admit, context.channel)
        let isSocket =
            head.headers[canonicalForm: "Upgrade"].contains { $0.lowercased() == "websocket" }
            && head.headers["Sec-WebSocket-Key"].count == 1 && head.headers["Sec-WebSocket-Version"] == ["13"]
        let promise = context.eventLoop.makePromise(of: WebChannel.Visit?.self)
        promise.completeWithTask {
            guard isSocket, let request = try? HTTPRequest(head, secure: false, splitCookie: false) else { return nil }
            return await admit(request, channel)
        }
        promise.futureResult.assumeIsolated().whenComplete { result in
            self.decide(head, try? result.get(), context)
        }
    }

    private func decide(_ head: HTTPRequestHead, _ visit: WebChannel.Visit?, _ context: ChannelHandlerContext) {
        var head = head
        if let visit {
            admitted.visit.withLock { $0 = visit }
        } else {
            head.headers.remove(name: "Upgrade")
            // The decoder reads nothing after a request that wanted another protocol.
            head.headers.replaceOrAdd(name: "Connection", value: "close")
        }
        context.fireChannelRead(wrapInboundOut(.head(head)))
        for part in waiting ?? [] { context.fireChannelRead(wrapInboundOut(part)) }
        waiting = nil
        context.fireChannelReadComplete()
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }
}

/// Watches a connection until it is known what it speaks: answers a request that is no HTTP, and ends a connection that
/// says nothing.
private final class FirstRequestHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    static let name = "holdfast.first-request"
    private let timeout: TimeAmount
    private var timer: Scheduled<Void>?

    init(timeout: TimeAmount) { self.timeout = timeout }

    func handlerAdded(context: ChannelHandlerContext) {
        let channel = context.channel
        timer = context.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
    }

    func handlerRemoved(context: ChannelHandlerContext) { timer?.cancel() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is HTTPParserError else { return }
        let headers: NIOHTTP1.HTTPHeaders = ["Connection": "close", "Content-Length": "0"]
        let head = HTTPResponseHead(version: .http1_1, status: .badRequest, headers: headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        context.close(promise: nil)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }
}
