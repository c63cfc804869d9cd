import HoldfastRuntime
import NIOCore
import Testing

@testable import HoldfastRaces

struct TrafficTests {
    private static let startUp = "\0\0\0\u{8}\0\u{3}\0\0"

    private static func message(_ type: String, _ body: String = "") -> String {
        "\(type)\0\0\0\(Unicode.Scalar(UInt8(body.utf8.count + 4)))\(body)"
    }

    @Test func aTransactionIsOneStepAndHasNoPassword() {
        var traffic = Traffic(to: .redis)
        let queued = "AUTH sesame\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n"
        #expect(traffic.feed(queued + "EXEC\r\n", from: .client) == queued)
        traffic.feed("+OK\r\n+OK\r\n+QUEUED\r\n", from: .server)
        traffic.step(.a, source: nil)
        #expect(traffic.takeWritten() == "EXEC\r\n")
        traffic.feed("*1\r\n:7\r\n", from: .server)
        #expect(traffic.events.map { [$0.command?.text, $0.answer?.text] } == [["MULTI; INCR n; EXEC", "7"]])
    }

    @Test func aReplyWaitsForTheTurnOfItsCaller() {
        var traffic = Traffic(to: .redis)
        traffic.feed("BLPOP signal 0\r\n", from: .client)
        traffic.step(.a, source: nil)
        traffic.step(.b, source: nil)
        _ = traffic.takeWritten()
        #expect(traffic.feed(":1\r\n", from: .server) == "")
        traffic.step(.a, source: nil)
        #expect(traffic.takeWritten() == ":1\r\n")
    }

    @Test func aStatementThatWasPreparedEarlierIsToldWithItsParameters() {
        var traffic = Traffic(to: .postgres)
        traffic.feed(Self.startUp + Self.message("P", "s\0SELECT $1\0\0\0") + Self.message("H"), from: .client)
        traffic.feed(Self.message("Z", "I") + Self.message("1"), from: .server)
        #expect(traffic.outstanding.isEmpty && !traffic.canStep(.a))
        let bind = Self.message("B", "\0s\0\0\0\0\u{1}\0\0\0\u{4}\0\0\u{1}\u{2}\0\0")
        #expect(traffic.feed(bind + Self.message("E", "\0\0\0\0\0") + Self.message("S"), from: .client) == "")
        #expect(traffic.nextCommand(of: .a)?.command?.text == "SELECT $1 [258]")
    }

    @Test func noBytesMakeTheProxyTrap() {
        var generator = SeededGenerator(seed: 1)
        let parts =
            ["*1\r\n", "$-1\r\n", ">3\r\n", "\r\n", "EVAL x 9223372036854775807\n", "EVAL x -1\n", "EXEC\n", "\0", "é"]
            + "PBEDCSHQZGK1".map { Self.message(String($0), "\0\0\0\0\0\u{1}") }
        for round in 0..<200 {
            var traffic = Traffic(to: round % 2 == 0 ? .redis : .postgres)
            traffic.feed(Self.startUp, from: .client)
            for part in parts.shuffled(using: &generator) {
                traffic.receive(
                    ByteBuffer(string: part), from: Bool.random(using: &generator) ? .client : .server, on: 1)
                traffic.step(.a, source: nil)
            }
            _ = traffic.finishRun()
            #expect(traffic.outstanding.isEmpty)
        }
    }

    @Test(arguments: [
        "", "a3", "a0b1", "a1a1b1", "a1b1-", "a99999999999999999999b1", "ab", "a1b1-reach0", "a1b1-crash-at2",
    ])
    func onlyTheNameOfAnInterleavingIsRead(text: String) {
        #expect(Interleaving(name: text) == nil)
        #expect(Interleaving(name: "b2a1-expiry") == Interleaving(steps: [.b, .b, .a], fault: .expiry))
    }

    @Test(arguments: RaceFault.allCases) func aPlanIsReadFromItsName(fault: RaceFault) {
        for plan in [Interleaving(.a, 3, fault: fault, reach: 2), Interleaving(.b, 4, fault: fault, moment: 2)] {
            #expect(Interleaving(name: plan.name) == plan)
        }
    }

    @Test func aLateThreadOfARoundStillBelongsToItsCaller() {
        var traffic = Traffic(to: .redisNode)
        let command = "SET ann owner-of-a NX\r\n"
        traffic.feed(command, from: .client)
        traffic.step(.b, source: nil)
        for node in 1...2 {
            traffic.open(node + 1, to: .redisNode, node: node, for: nil)
            traffic.receive(ByteBuffer(string: command), from: .client, on: node + 1)
        }
        #expect(!traffic.canStep(.b) && traffic.takeWritten() == "")
        traffic.step(.a, source: nil, reach: 2)
        #expect(traffic.takeWritten() == command + command)
        traffic.step(.a, source: nil)
        #expect(traffic.takeWritten() == command)
    }

    @Test(arguments: [
        (#"SELECT 'from x' FROM "shop"."Seat" s JOIN hall ON true FOR UPDATE OF s"#, "seat hall", ""),
        (
            "INSERT INTO log(n) SELECT n FROM (SELECT n FROM seat) s ON CONFLICT (n) DO UPDATE SET n = 1", "log seat",
            "log"
        ),
        ("delete from only seat", "seat", "seat"), ("SELECT * FROM book(7)", "", ""),
    ])
    func theTablesOfAStatementAreFound(sql: String, tables: String, targets: String) {
        let names = SQLNames(sql)
        #expect(names.tables.joined(separator: " ") == tables && names.targets.joined(separator: " ") == targets)
        #expect(names.isOpaque == tables.isEmpty)
    }
}

extension Traffic {
    /// The traffic of one shared connection, in the turn of caller A.
    fileprivate init(to server: ServerRole) {
        self.init()
        open(1, to: server, for: nil)
        step(.a, source: nil)
    }

    /// Gives the text byte by byte, and returns what has passed.
    @discardableResult
    fileprivate mutating func feed(_ text: String, from side: Side) -> String {
        for byte in text.utf8 { receive(ByteBuffer(bytes: [byte]), from: side, on: 1) }
        return takeWritten()
    }

    fileprivate mutating func takeWritten() -> String {
        exchange(&effects, with: []).map { if case .write(let bytes, _, _) = $0 { String(buffer: bytes) } else { "" } }
            .joined()
    }
}
