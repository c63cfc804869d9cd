import HoldfastChaos
import HoldfastRedis
import NIOCore

/// Reads Redis' protocol, in version 2 or 3. A transaction is one command, which happens at its `EXEC`.
struct RedisDecoder: WireDecoder {
    /// These touch no data, and pools send them at moments of their own. Some of them carry passwords.
    static let unnoticed: Set<String> = [
        "AUTH", "CLIENT", "COMMAND", "CONFIG", "ECHO", "HELLO", "INFO", "PING", "QUIT", "ROLE", "SCRIPT", "SELECT",
        "TIME", "UNWATCH",
    ]
    private static let pushes: Set<String> = Set(
        ["MESSAGE", "SUBSCRIBE", "UNSUBSCRIBE"].flatMap { [$0, "P" + $0, "S" + $0] })
    private static let mostWords: Int = 24
    private static let shortestOwner: Int = 8

    let backend: Int32? = nil
    let hasSession: Bool = false
    let complaint: RaceError? = nil
    private var database: Int = 0
    /// The commands since `MULTI`; nil outside of a transaction.
    private var queued: [WireCommand]?
    private var unanswered: [String] = []
    private var hasSubscribed: Bool = false

    mutating func request(from bytes: inout ByteBuffer) throws(RaceError) -> WireRequest? {
        if bytes.startsWithTLS { throw .tls("Redis") }
        guard let frame = RESPFrame(bytes), let request = bytes.readSlice(length: frame.length) else { return nil }
        var words: [[UInt8]] = frame.values(of: request).map { $0 ?? [] }
        if request.firstByte != UInt8(ascii: "*") {
            words = request.readableBytesView.split { $0 <= UInt8(ascii: " ") }.map(Array.init)
        }
        guard let name = words.first.map(Self.word)?.uppercased() else {
            return WireRequest(bytes: request, completion: .unanswered)
        }
        let command: WireCommand? = try command(name, Array(words.dropFirst()))
        return WireRequest(bytes: request, completion: .reply(to: name), command: command)
    }

    mutating func send(_ request: WireRequest) -> Bool {
        guard case .reply(let name) = request.completion else { return false }
        unanswered.append(name)
        if Self.pushes.contains(name) { hasSubscribed = true }
        return true
    }

    mutating func answers(from bytes: inout ByteBuffer) -> [WireAnswer]? {
        guard let frame = RESPFrame(bytes), let reply = bytes.readSlice(length: frame.length) else { return nil }
        let words: [String] = frame.values(of: reply).prefix(Self.mostWords).map { $0.map(Self.word) ?? "nil" }
        let kind: String = words.first?.uppercased() ?? ""
        let isPush: Bool =
            reply.firstByte == UInt8(ascii: ">") || hasSubscribed && words.count >= 3 && Self.pushes.contains(kind)
        guard let name = unanswered.first, !isPush || kind == name else { return [] }
        unanswered.removeFirst()
        let text: String = words.isEmpty ? "empty" : words.joined(separator: " ")
        let hasWritten = name == "PUBLISH" || ["SET", "SETEX", "PSETEX", "MSET"].contains(name) && text == "OK"
        return [WireAnswer(text: text, status: text, hasWritten: hasWritten)]
    }

    private mutating func command(_ name: String, _ arguments: [[UInt8]]) throws(RaceError) -> WireCommand? {
        let first: String = arguments.first.map(Self.word) ?? ""
        switch name {
        case "MONITOR", "SYNC", "PSYNC", "SENTINEL": throw .unreadable("Redis' \(name)")
        case "CLIENT" where first.uppercased() == "REPLY": throw .unreadable("Redis' CLIENT REPLY")
        // Holdfast's clients ask this with each connection.
        case "EXISTS" where first == RedisConfiguration.barrierKey: return nil
        case "SELECT": database = Int(first) ?? database
        case "MULTI": queued = []
        case "DISCARD": queued = nil
        case "EXEC":
            let parts: [WireCommand] = queued.take() ?? []
            return WireCommand(
                text: (["MULTI"] + parts.map(\.text) + ["EXEC"]).joined(separator: "; "),
                signature: parts.map(\.signature).joined(separator: "; "),
                verb: parts.map(\.verb).joined(separator: "; "), keys: parts.flatMap(\.keys),
                isOpaque: parts.contains(where: \.isOpaque), isRead: parts.allSatisfy(\.isRead),
                isExclusive: parts.contains(where: \.isExclusive))
        case "ECHO": return arguments.first.flatMap(Self.effect)
        case _ where Self.unnoticed.contains(name): break
        default:
            let command: WireCommand = plainCommand(name, arguments)
            if queued == nil { return command }
            queued?.append(command)
        }
        return nil
    }

    private func plainCommand(_ name: String, _ arguments: [[UInt8]]) -> WireCommand {
        let words: [String] = [name] + arguments.prefix(Self.mostWords).map(Self.word)
        let keys = RedisKeys.named(by: name, arguments)
        let isScript = RedisKeys.scripts.contains(name) && words.count > 2
        let declaresKeys = isScript && words[2] != "0"
        let values = arguments.prefix(Self.mostWords).dropFirst()
            .filter { $0.count >= Self.shortestOwner && !keys.contains($0) }
        return WireCommand(
            text: words.joined(separator: " ") + (arguments.count > Self.mostWords ? " …" : ""),
            signature: words.prefix(declaresKeys ? 4 : 2).joined(separator: " "),
            verb: isScript ? String(decoding: arguments[0], as: UTF8.self) : name,
            keys: keys.map { WireCommand.Key(database: database, name: $0) }, longValues: Set(values.map(Self.word)),
            isOpaque: isScript || RedisKeys.wholeDatabase.contains(name), isRead: RedisKeys.reads.contains(name),
            isExclusive: name == "SET" ? words.dropFirst(3).contains { $0.uppercased() == "NX" } : name == "SETNX")
    }

    /// A fork sends `ECHO "holdfast-effect KIND TEXT"` before each of its outside effects.
    private static func effect(_ argument: [UInt8]) -> WireCommand? {
        let words = String(decoding: argument, as: UTF8.self).split(separator: " ", maxSplits: 2).map(String.init)
        guard words.count == 3, words[0] == "holdfast-effect", let effect = WireCommand.Effect(rawValue: words[1])
        else { return nil }
        let verb = String(words[2].prefix { $0 != " " })
        return WireCommand(text: words[2], signature: words[2], verb: verb, isRead: effect == .read, effect: effect)
    }

    private static func word(_ bytes: [UInt8]) -> String {
        bytes.isEmpty ? "\"\"" : WireText.text(bytes) ?? WireText.hexadecimal(bytes)
    }
}

extension ByteBuffer {
    var firstByte: UInt8? { getInteger(at: readerIndex) }

    /// Whether the bytes begin with a handshake record of TLS.
    var startsWithTLS: Bool { firstByte == 0x16 }
}
