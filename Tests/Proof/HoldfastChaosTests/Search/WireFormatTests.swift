import HoldfastRuntime
import NIOCore
import Testing

@testable import HoldfastChaos

struct WireFormatTests {
    @Test(arguments: [
        ("*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n", ["GET", "a\r\nb"]), ("+OK\r\n", ["OK"]), ("$-1\r\n", ["nil"]),
        ("*0\r\n", []), ("_\r\n", ["nil"]), ("PING\r\n", ["PING"]), ("$0\r\n\r\n", [""]),
        ("%1\r\n+a\r\n*2\r\n:1\r\n#t\r\n", ["a", "1", "t"]), ("|1\r\n+k\r\n+v\r\n:7\r\n", ["k", "v", "7"]),
        ("-NOSCRIPT no\r\n", ["NOSCRIPT no"]), ("$99999999999999999999\r\n", ["$99999999999999999999"]),
    ])
    func aFrameEndsWithItsLastByte(text: String, words: [String]) {
        let bytes = Array(text.utf8)
        for count in bytes.indices { #expect(WireFormat.redis.frameLength(ByteBuffer(bytes: bytes[..<count])) == nil) }
        #expect(WireFormat.redis.frameLength(ByteBuffer(string: text + "+next\r\n")) == bytes.count)
        #expect(WireFormat.redis.reply(ByteBuffer(string: text)) == words)
    }

    @Test func anyBytesAreDividedWithinTheirBounds() {
        var generator = SeededGenerator(seed: 1)
        let parts = ["*", "$", "%", "|", ">", "-1", "2", "0", "9223372036854775807", "\r\n", "\n", "Q", "D", "\0", "é"]
        for _ in 0..<3000 {
            let bytes = ByteBuffer(string: (0..<8).compactMap { _ in parts.randomElement(using: &generator) }.joined())
            for format in [WireFormat.redis, .postgres, .http] {
                #expect((1...bytes.readableBytes).contains(format.frameLength(bytes) ?? 1))
                _ = (format.command(bytes), format.reply(bytes))
            }
        }
    }

    @Test func aStoryTellsARepeatedRoundOnce() {
        var story = Story()
        for left in [480, 460, 420, 340] {
            story.add("B is refused for \(left) ms")
            story.add("C is refused")
        }
        story.add("B gets it")
        let remark = "    (the last 2 lines repeat 3 more times)"
        #expect(story.lines(lock: "x") == ["B is refused for 480 ms", "C is refused", remark, "B gets it"])
    }

    @Test func aStoryHasNoPasswords() {
        for command in ["*2\r\n$4\r\nauth\r\n$6\r\nsesame\r\n", "HELLO 3 AUTH default sesame\r\n", "AUTH sesame\r\n"] {
            #expect(WireFormat.redis.command(ByteBuffer(string: command)) == nil)
        }
        #expect(WireFormat.postgres.command(ByteBuffer(string: "p\0\0\0\u{B}sesame\0")) == nil)
        let request = ByteBuffer(string: "POST /v3/lock?token=sesame HTTP/1.1\r\nAuthorization: sesame\r\n\r\n")
        #expect(WireFormat.http.command(request) == .init(name: "POST /v3/lock"))
        #expect(WireFormat.http.command(ByteBuffer(string: #"{"password": "sesame"}"#)) == .init(name: "body"))
    }

    @Test func postgresShowsItsSQLAndItsFirstColumn() {
        let query = ByteBuffer(string: "Q\0\0\0\u{11}select f(1);\0")
        #expect(WireFormat.postgres.command(query) == .init(name: "SELECT", arguments: ["f(1);"]))
        #expect(WireFormat.postgres.reply(ByteBuffer(string: "D\0\0\0\u{B}\0\u{1}\0\0\0\u{1}t")) == ["t"])
    }
}
