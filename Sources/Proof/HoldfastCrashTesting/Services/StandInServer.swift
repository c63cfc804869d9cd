import HoldfastHTTP
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization

/// The ports of one run's stand-ins, on the loopback interface. It collects requests, and leaves answers to its owner.
final class StandInServer: Sendable {
    static let bodyLimit: Int = 16 << 20

    let requests: AsyncStream<Exchange>
    private let continuation: AsyncStream<Exchange>.Continuation
    /// Listeners and connections.
    private let channels: Mutex<[ObjectIdentifier: any Channel]> = Mutex([:])

    init() { (requests, continuation) = AsyncStream.makeStream() }

    /// Opens another port.
    /// - Returns: its URL.
    func listen(for origin: Exchange.Origin) async throws -> String {
        let listener: any Channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                self.keep(channel)
                return channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(RequestReader(origin, self.continuation))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        keep(listener)
        guard let port = listener.localAddress?.port else { preconditionFailure("a bound socket has a port") }
        return "http://127.0.0.1:\(port)"
    }

    func close() async {
        continuation.finish()
        for channel in channels.withLock({ Array($0.values) }) { try? await channel.close() }
    }

    private func keep(_ channel: any Channel) {
        let id: ObjectIdentifier = ObjectIdentifier(channel)
        channels.withLock { $0[id] = channel }
        channel.closeFuture.whenComplete { _ in self.channels.withLock { $0[id] = nil } }
    }
}

private final class RequestReader: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let origin: Exchange.Origin
    private let requests: AsyncStream<Exchange>.Continuation
    private var head: HTTPRequestHead?
    private var body: [UInt8] = []

    init(_ origin: Exchange.Origin, _ requests: AsyncStream<Exchange>.Continuation) {
        self.origin = origin
        self.requests = requests
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            (self.head, body) = (head, [])
            if head.headers["Expect"].contains("100-continue") {
                context.writeAndFlush(wrapOutboundOut(.head(.init(version: .http1_1, status: .continue))), promise: nil)
            }
        case .body(let bytes):
            body.append(contentsOf: bytes.readableBytesView)
            if body.count > StandInServer.bodyLimit {
                head = nil
                context.close(promise: nil)
            }
        case .end:
            guard let head else { return }
            let headers: HoldfastHTTP.HTTPHeaders = .init(head.headers.map { .init(name: $0.name, value: $0.value) })
            requests.yield(
                Exchange(
                    origin: origin, method: head.method.rawValue, target: head.uri, headers: headers, body: body,
                    channel: context.channel))
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
