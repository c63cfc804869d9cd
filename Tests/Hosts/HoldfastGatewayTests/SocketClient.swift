import HoldfastAgents
import HoldfastHTTP
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOWebSocket
import Testing

/// A client of a run's WebSocket.
final class SocketClient {
    typealias Channel = NIOAsyncChannel<WebSocketFrame, WebSocketFrame>

    struct Refused: Error {}

    private var frames: NIOAsyncChannelInboundStream<WebSocketFrame>.AsyncIterator
    private let outbound: NIOAsyncChannelOutboundWriter<WebSocketFrame>

    private init(
        _ inbound: NIOAsyncChannelInboundStream<WebSocketFrame>,
        _ outbound: NIOAsyncChannelOutboundWriter<WebSocketFrame>
    ) {
        frames = inbound.makeAsyncIterator()
        self.outbound = outbound
    }

    /// Opens a socket while `body` runs.
    static func with(
        _ client: GatewayClient, _ path: String, _ body: (SocketClient) async throws -> Void
    ) async throws {
        let port = try #require(client.url.split(separator: ":").last.flatMap { Int($0) })
        var headers: NIOHTTP1.HTTPHeaders = ["Host": "127.0.0.1:\(port)"]
        for field in client.headers.fields { headers.add(name: field.name, value: field.value) }
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: path, headers: headers)
        let opened = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            // So that a client which does not read is soon noticed.
            .channelOption(.socketOption(.so_rcvbuf), value: 64 << 10)
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    // An entry of a journal can be as long as a body.
                    let upgrader = NIOTypedWebSocketClientUpgrader<Channel?>(maxFrameSize: 1 << 24) { channel, _ in
                        channel.eventLoop.makeCompletedFuture { try Channel(wrappingChannelSynchronously: channel) }
                    }
                    let upgrade = NIOTypedHTTPClientUpgradeConfiguration<Channel?>(
                        upgradeRequestHead: head, upgraders: [upgrader]
                    ) { $0.close().map { nil } }
                    var pipeline = NIOUpgradableHTTPClientPipelineConfiguration(upgradeConfiguration: upgrade)
                    // The first frames can arrive together with the answer to the upgrade.
                    pipeline.leftOverBytesStrategy = .forwardBytes
                    return try channel.pipeline.syncOperations.configureUpgradableHTTPClientPipeline(
                        configuration: pipeline)
                }
            }
        guard let channel = try await opened.get() else { throw Refused() }
        try await channel.executeThenClose { inbound, outbound in
            try await body(SocketClient(inbound, outbound))
        }
    }

    func send(_ json: JSONValue) async throws { try await send(json, inPiecesOf: .max) }

    /// Sends a text in several frames.
    func send(_ json: JSONValue, inPiecesOf size: Int) async throws {
        var rest = ByteBuffer(string: json.text)
        var opcode = WebSocketOpcode.text
        while let piece = rest.readSlice(length: min(size, rest.readableBytes)), piece.readableBytes > 0 {
            try await outbound.write(
                WebSocketFrame(
                    fin: rest.readableBytes == 0, opcode: opcode, maskKey: WebSocketMaskingKey([1, 2, 3, 4]),
                    data: piece))
            opcode = .continuation
        }
    }

    func send(text bytes: [UInt8]) async throws {
        try await outbound.write(
            WebSocketFrame(
                fin: true, opcode: .text, maskKey: WebSocketMaskingKey([1, 2, 3, 4]), data: ByteBuffer(bytes: bytes)))
    }

    /// The next text. Nil when the server has closed the socket in order.
    func next() async throws -> JSONValue? {
        while let frame = try await frames.next() {
            switch frame.opcode {
            case .text: return try JSONValue(text: String(buffer: frame.unmaskedData))
            case .connectionClose: return nil
            default: continue
            }
        }
        throw ChannelError.eof
    }

    /// The next text that the body accepts.
    func next(_ isWanted: (JSONValue) -> Bool) async throws -> JSONValue? {
        while let json = try await next() { if isWanted(json) { return json } }
        return nil
    }
}
