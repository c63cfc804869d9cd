import HoldfastGateway
import NIOCore
import NIOPosix
import Testing

@Suite(.timeLimit(.minutes(2))) struct AnnouncedLengthTests {
    /// The first bytes of the answer to a request, which need not be whole.
    private static func answer(to request: String, _ client: GatewayClient) async throws -> String {
        let port = try #require(client.url.split(separator: ":").last.flatMap { Int($0) })
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                }
            }
        return try await channel.executeThenClose { inbound, outbound in
            try await outbound.write(ByteBuffer(string: request))
            var text = ""
            for try await bytes in inbound {
                text += String(buffer: bytes)
                if text.utf8.count >= 12 { break }
            }
            return text
        }
    }

    @Test func aBodyBeyondTheLimitIsRefusedBeforeItArrives() async throws {
        var configuration = GatewayConfiguration()
        (configuration.limits.bodyBytes, configuration.limits.documentBytes) = (10, 20)
        let chunk = "Transfer-Encoding: chunked\r\n\r\nb\r\n0123456789a\r\n"
        let requests = [
            ("POST /v1/jobs", "Content-Length: 11\r\n\r\n", 413), ("POST /mcp", "Content-Length: 11\r\n\r\n", 413),
            ("POST /v1/runs", "Content-Length: 21\r\n\r\n", 413), ("POST /v1/jobs", chunk, 413),
            ("PUT /v1/collections/a/documents/b", "Content-Length: 21\r\n\r\n", 413),
            ("POST /v1/jobs", "Content-Length: 10\r\n\r\n0123456789", 415),
        ]
        try await GatewayFixture.with { [configuration] fixture in
            try await fixture.serving(configuration) { (client) async throws in
                for (route, rest, status) in requests {
                    let head = "Host: 127.0.0.1\r\nAuthorization: Bearer \(GatewayClient.ownToken)\r\n"
                    let answer = try await Self.answer(to: "\(route) HTTP/1.1\r\n\(head)\(rest)", client)
                    #expect(answer.hasPrefix("HTTP/1.1 \(status)"), "\(route) \(rest)")
                }
            }
        }
    }
}
