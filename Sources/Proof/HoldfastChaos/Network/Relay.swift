import Glibc
package import HoldfastRedis
package import NIOCore
package import NIOPosix

/// The sockets of a proxy: it opens a connection to the server for each client. Its user decides where the bytes go.
package struct Relay: Sendable {
    package enum Side: Sendable { case client, server }

    /// Gets the bytes that one side has sent, or nil when that side has ended.
    package typealias Reader = @Sendable (ByteBuffer?, Side) -> Void

    /// Whether the relays that begin now admit only our own user. A tunnel passes the certificate or the file
    /// permissions that protect its server, and so does each relay in front of it.
    @TaskLocal static var arePrivate: Bool = false

    /// It serves both sides of all connections.
    let loop: any EventLoop
    private let address: RedisAddress
    private let tls: NIOTransport.TLSProvider?
    private let isPrivate: Bool = arePrivate

    /// - Parameter tls: Protects the connections to the server. Clients always use plain TCP.
    package init(to address: RedisAddress, tls: NIOTransport.TLSProvider? = nil, on loop: any EventLoop) {
        self.address = address
        self.tls = tls
        self.loop = loop
    }

    /// A client's connection is reset if `admit` returns false, if the server is down, or if `join` returns nil.
    package func listener(
        admit: @escaping @Sendable () -> Bool = { true },
        join: @escaping @Sendable (_ client: any Channel, _ server: any Channel) -> Reader?
    ) -> ServerBootstrap {
        ServerBootstrap(group: loop)
            .childChannelOption(.autoRead, value: false)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { client in
                guard !isPrivate || client.isFromOwnUser, admit() else {
                    return loop.makeCompletedFuture { Self.reset(client) }
                }
                return connect().flatMapThrowing { server in
                    guard let reader = join(client, server) else {
                        Self.reset(client)
                        return Self.reset(server)
                    }
                    try Self.read(client, as: .client, reader)
                    try Self.read(server, as: .server, reader)
                }.recover { _ in Self.reset(client) }
            }
    }

    private func connect() -> EventLoopFuture<any Channel> {
        let bootstrap = ClientBootstrap(group: loop)
            .channelOption(.autoRead, value: false)
            .channelInitializer { channel in
                loop.makeCompletedFuture { if let tls { try tls(channel, address.serverName) } }
            }
        return switch address {
        case .tcp(let host, let port): bootstrap.connect(host: host, port: port)
        case .unix(let path): bootstrap.connect(unixDomainSocketPath: path)
        }
    }

    private static func read(_ channel: any Channel, as side: Side, _ reader: @escaping Reader) throws {
        channel.closeFuture.whenComplete { _ in reader(nil, side) }
        try channel.pipeline.syncOperations.addHandler(Handler { reader($0, side) })
        try channel.syncOptions?.setOption(.autoRead, value: true)
    }

    static func reset(_ channel: any Channel) {
        // Without lingering the kernel sends RST instead of FIN.
        let isSet =
            (channel as? any SocketOptionProvider)?.setSoLinger(linger(l_onoff: 1, l_linger: 0))
            ?? channel.eventLoop.makeSucceededVoidFuture()
        isSet.whenComplete { _ in channel.close(promise: nil) }
    }

    private final class Handler: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer

        private let receive: @Sendable (ByteBuffer) -> Void

        init(_ receive: @escaping @Sendable (ByteBuffer) -> Void) { self.receive = receive }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(unwrapInboundIn(data)) }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }
}
