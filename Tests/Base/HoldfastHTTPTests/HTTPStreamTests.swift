import HoldfastHTTP
import LocalHTTPServer
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(1))) struct HTTPStreamTests {
    @Test func theHeadComesBeforeTheBody() async throws {
        let headWasRead = Gate()
        try await LocalHTTPServer.run { _, responder in
            try await responder.head(200, [("x", "y")])
            try await headWasRead.pass()
            try await responder.chunk("one")
            try await responder.chunk("two")
            try await responder.end()
        } _: { server in
            try await withClient { client in
                let stream = try await client.stream(HTTPRequest(.get, server.url))
                #expect(stream.headers["X"] == "y")
                headWasRead.open()
                var text = ""
                for try await bytes in stream.body { text += String(decoding: bytes, as: UTF8.self) }
                #expect(text == "onetwo")
            }
        }
    }

    @Test func aSlowReaderPausesTheTransferAndBoundsTheBuffer() async throws {
        let piece = (0..<64 << 10).map { UInt8(truncatingIfNeeded: $0) }
        let pieces = 512
        try await LocalHTTPServer.run { request, responder in
            if request.path == "/tick" { return try await responder.answer() }
            try await responder.head()
            for _ in 0..<pieces { try await responder.chunk(piece) }
            try await responder.end()
        } _: { server in
            var configuration = HTTPConfiguration.local
            configuration.bufferLimit = 40 << 10
            try await withClient(configuration) { client in
                let stream = try await client.stream(HTTPRequest(.get, server.url, bodyLimit: 1 << 30))
                var received = 0
                var isIntact = true
                var reads = 0
                for try await bytes in stream.body {
                    for byte in bytes {
                        isIntact = isIntact && byte == UInt8(truncatingIfNeeded: received)
                        received += 1
                    }
                    reads += 1
                    // A reader slower than the network: a round trip of another request after each read.
                    if reads < 100 { _ = try await client.send(HTTPRequest(.get, server.url + "/tick")) }
                }
                #expect(received == pieces * piece.count)
                #expect(isIntact)
                #expect(client.statistics.pauses > 0)
                #expect(client.statistics.peakBuffered <= 40 << 10)
            }
        }
    }

    /// libcurl would keep up to 16 MiB of a paused transfer that it decompresses.
    @Test func onlyAWholeAnswerMayBeCompressed() async throws {
        try await LocalHTTPServer.run { request, responder in
            try await responder.answer(200, [], request["accept-encoding"] ?? "nothing")
        } _: { server in
            try await withClient { client in
                let whole = try await client.send(HTTPRequest(.get, server.url))
                #expect(String(decoding: whole.body, as: UTF8.self).contains("gzip"))
                var streamed = ""
                for try await bytes in try await client.stream(HTTPRequest(.get, server.url)).body {
                    streamed += String(decoding: bytes, as: UTF8.self)
                }
                #expect(streamed == "identity")
            }
        }
    }

    @Test func aBodyDroppedUnreadEndsItsTransfer() async throws {
        let gone = Gate()
        try await LocalHTTPServer.run { _, responder in
            defer { gone.open() }
            try await responder.head()
            try await responder.chunk("some")
            try await responder.hang()
        } _: { server in
            try await withClient { client in
                _ = try await client.stream(HTTPRequest(.get, server.url))
                try await gone.pass()
            }
        }
    }

    @Test func aClientDroppedWhileABodyIsReadStaysUntilItsEnd() async throws {
        try await LocalHTTPServer.run { _, responder in
            try await responder.answer(200, [], String(repeating: "x", count: 1 << 20))
        } _: { server in
            let body = try await HTTPClient(.local).stream(HTTPRequest(.get, server.url)).body
            var count = 0
            for try await bytes in body { count += bytes.count }
            #expect(count == 1 << 20)
        }
    }

    @Test func theBytesBeforeACutAreReadBeforeTheError() async throws {
        try await LocalHTTPServer.run { _, responder in
            try await responder.head(200, [("content-length", "100")])
            try await responder.chunk("start")
            try await responder.cut()
        } _: { server in
            try await withClient { client in
                let stream = try await client.stream(HTTPRequest(.get, server.url))
                var text = ""
                let error = await failure {
                    for try await bytes in stream.body { text += String(decoding: bytes, as: UTF8.self) }
                }
                #expect(text == "start")
                guard case .connectionLost = error?.kind else { throw Unexpected(error) }
                #expect(error?.outcome == .outcomeUnknown)
            }
        }
    }
}
