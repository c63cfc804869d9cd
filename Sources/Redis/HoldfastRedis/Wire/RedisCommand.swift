/// A command, encoded as a RESP array of bulk strings (https://redis.io/docs/latest/develop/reference/protocol-spec/).
///
/// The caller's task encodes the command once, even when several servers get the same bytes.
public struct RedisCommand: Sendable, Hashable {
    let encoded: [UInt8]

    /// Whether the command can safely be repeated after an unknown outcome. A client retries only such commands.
    public private(set) var isIdempotent = false
    private(set) var isSplitTolerant = false
    /// Whether the command calls a ``RedisScript/durable`` script.
    private(set) var needsDurability: Bool = false

    /// Commands that wait at the server would stall everybody behind them on a shared connection.
    package static let blockingNames: Set<String> = [
        "BLPOP", "BRPOP", "BLMOVE", "BRPOPLPUSH", "BLMPOP", "BZPOPMIN", "BZPOPMAX", "BZMPOP", "WAIT", "WAITAOF",
        "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "MONITOR", "SYNC", "PSYNC",
    ]

    /// - Precondition: `name` is not a command that blocks or that turns the connection into a stream. For those, use
    ///   ``BlockingCommand`` and ``RedisSubscriber``.
    public init(_ name: String, _ arguments: RedisArgument...) {
        self.init(name, arguments: arguments)
    }

    public init(_ name: String, arguments: [RedisArgument]) {
        precondition(
            !Self.blockingNames.contains(name.uppercased()),
            "\(name) would block a shared connection: use BlockingCommand or RedisSubscriber")
        self.init(unchecked: name, arguments: arguments)
    }

    init(unchecked name: String, arguments: [RedisArgument]) {
        encoded = RESPEncoder.encode(name, arguments)
    }

    init(encoded: [UInt8], needsDurability: Bool = false) {
        self.encoded = encoded
        self.needsDurability = needsDurability
    }

    /// It follows the number of the parts and its own length.
    var name: String {
        let lines: [ArraySlice<UInt8>] = encoded.split(separator: UInt8(ascii: "\n"), maxSplits: 3)
        return String(decoding: lines[2].dropLast(), as: UTF8.self)
    }

    /// The same command, marked as safe to repeat.
    public var idempotent: RedisCommand {
        var copy = self
        copy.isIdempotent = true
        return copy
    }

    /// The same command, marked as harmless in a partition that is split: it creates no key, and nothing is lost if it
    /// takes a key on another shard for absent. Such commands alone do not keep a client asking all shards for splits.
    package var splitTolerant: RedisCommand {
        var copy = self
        copy.isSplitTolerant = true
        return copy
    }

    /// Encodes a command that has `count` more arguments than those given. The sender appends them, each encoded by
    /// ``encodeArgument(_:)``. So one encoding serves several servers whose commands differ only in the last arguments.
    public static func encodePrefix(_ name: String, _ arguments: [RedisArgument], missing count: Int) -> [UInt8] {
        RESPEncoder.encode(name, arguments, missing: count)
    }

    public static func encodeArgument(_ argument: RedisArgument) -> [UInt8] {
        var bytes: [UInt8] = []
        RESPEncoder.append(argument.bytes, to: &bytes)
        return bytes
    }
}

enum RESPEncoder {
    static func encode(_ name: String, _ arguments: [RedisArgument], missing: Int = 0) -> [UInt8] {
        var size = 32 + name.utf8.count
        for argument in arguments { size += argument.bytes.count + 24 }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(size)
        begin(name, arguments: arguments.count + missing, in: &bytes)
        for argument in arguments { append(argument.bytes, to: &bytes) }
        return bytes
    }

    /// The beginning of a command.
    /// - Parameter arguments: How many follow.
    static func begin(_ name: String, arguments: Int, in bytes: inout [UInt8]) {
        bytes.append(UInt8(ascii: "*"))
        append(number: arguments + 1, to: &bytes)
        var name = name
        name.withUTF8 { append($0, to: &bytes) }
    }

    /// The beginning of a script's call: name, script or digest, number of keys.
    /// - Parameters:
    ///   - keys: How many follow.
    ///   - arguments: How many follow the keys.
    static func beginCall(
        _ name: String, _ script: [UInt8], keys: Int, arguments: Int, in bytes: inout [UInt8]
    ) {
        bytes.append(UInt8(ascii: "*"))
        append(number: 3 + keys + arguments, to: &bytes)
        append(name.utf8, to: &bytes)
        append(script, to: &bytes)
        append(String(keys).utf8, to: &bytes)
    }

    static func append(_ text: some Collection<UInt8>, to bytes: inout [UInt8]) {
        append(text, EmptyCollection(), to: &bytes)
    }

    /// One string of two parts.
    static func append(
        _ head: some Collection<UInt8>, _ tail: some Collection<UInt8>, to bytes: inout [UInt8]
    ) {
        bytes.append(UInt8(ascii: "$"))
        append(number: head.count + tail.count, to: &bytes)
        bytes.append(contentsOf: head)
        bytes.append(contentsOf: tail)
        bytes.append(13)
        bytes.append(10)
    }

    private static func append(number: Int, to bytes: inout [UInt8]) {
        if number >= 1000 {
            bytes.append(contentsOf: String(number).utf8)
        } else {
            // Most are lengths of keys and values, or small counts.
            if number >= 100 { bytes.append(UInt8(ascii: "0") + UInt8(number / 100)) }
            if number >= 10 { bytes.append(UInt8(ascii: "0") + UInt8(number / 10 % 10)) }
            bytes.append(UInt8(ascii: "0") + UInt8(number % 10))
        }
        bytes.append(13)
        bytes.append(10)
    }
}
