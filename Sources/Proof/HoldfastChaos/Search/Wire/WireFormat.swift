import HoldfastRedis
import NIOCore

/// How the bytes of a connection divide into commands and replies, and how a story shows them.
enum WireFormat: Sendable {
    case redis
    /// Each piece of the stream that arrives at once counts as one command or reply.
    case postgres
    /// Divided as `postgres` is.
    case http

    /// A command as a story shows it. Passwords and headers are left out.
    struct Text: Sendable, Hashable {
        var name: String
        var arguments: [String] = []
    }

    /// Redis' commands that set a connection up. They carry passwords, and are no part of an operation.
    private static let handshake: Set<String> = ["AUTH", "CLIENT", "HELLO", "SELECT"]

    /// The length of the first command or reply; nil if it is not complete.
    func frameLength(_ bytes: ByteBuffer) -> Int? {
        guard bytes.readableBytes > 0 else { return nil }
        return self == .redis ? RESPFrame(bytes)?.length : bytes.readableBytes
    }

    /// Nil for a part of the handshake.
    func command(_ bytes: ByteBuffer) -> Text? {
        switch self {
        case .redis:
            let words: [String] = RESPFrame(bytes)?.words(of: bytes) ?? []
            let name: String = words.first?.prefix { $0 != " " }.uppercased() ?? ""
            return Self.handshake.contains(name) ? nil : Text(name: name, arguments: Array(words.dropFirst()))
        case .postgres:
            // The first message has no type, and begins with the high byte of its length.
            if [0, UInt8(ascii: "p"), UInt8(ascii: "X")].contains(bytes.readableBytesView.first) { return nil }
            let statements: [String] = PostgresMessages(bytes).statements
            guard let first = statements.first else { return Text(name: "message") }
            let name: Substring = first.drop(while: \.isWhitespace).prefix { $0.isLetter }
            let rest: Substring = statements.joined(separator: "; ").drop(while: \.isWhitespace).dropFirst(name.count)
            return Text(name: name.uppercased(), arguments: rest.split(whereSeparator: \.isWhitespace).map(String.init))
        case .http:
            let line: [Substring] = Self.firstLine(bytes).split(separator: " ")
            guard line.count == 3, line[2].hasPrefix("HTTP/") else { return Text(name: "body") }
            return Text(name: "\(line[0]) \(line[1].prefix { $0 != "?" })")
        }
    }

    func reply(_ bytes: ByteBuffer) -> [String] {
        switch self {
        case .redis: RESPFrame(bytes)?.words(of: bytes) ?? []
        case .postgres: PostgresMessages(bytes).results
        case .http: Self.firstLine(bytes).hasPrefix("HTTP/") ? [String(Self.firstLine(bytes).dropFirst(9))] : []
        }
    }

    /// Whether the server has sent this by itself, as Redis does with a message of a channel.
    func isPush(_ bytes: ByteBuffer, while command: String) -> Bool {
        self == .redis && bytes.readableBytesView.first == UInt8(ascii: ">") && !command.hasSuffix("SUBSCRIBE")
    }

    /// Whether only a timeout makes a client close its connection before the reply to this command. Clients also end a
    /// wait in that way, and only Redis' commands tell whether they wait.
    /// - Parameter command: Empty for a part of the handshake.
    func needsReply(to command: String) -> Bool {
        self == .redis && !RedisCommand.blockingNames.contains(command) && !command.hasSuffix("SUBSCRIBE")
            && !["QUIT", "XREAD", "XREADGROUP"].contains(command)
    }

    private static func firstLine(_ bytes: ByteBuffer) -> String {
        String(decoding: bytes.readableBytesView.prefix(200).prefix { $0 != UInt8(ascii: "\r") }, as: UTF8.self)
    }
}
