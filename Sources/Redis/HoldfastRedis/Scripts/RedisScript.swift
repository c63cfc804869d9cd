import Synchronization

/// A Lua script that the server runs atomically. Declare each script as a constant, and document its KEYS, its ARGV,
/// its result and what makes it atomic.
///
/// EVALSHA needs the digest that the server returns for SCRIPT LOAD, so the digest is never computed here. A client
/// asks for it after its first call. That call sends the source, as does one to a server that has forgotten the script.
public final class RedisScript: Sendable {
    public let name: String
    public let source: String
    /// The oldest Redis version that has every command of the script, such as `6.2`. An older server is refused when a
    /// client connects, before the script could fail halfway.
    package let minimumVersion: String
    /// What needs that version, such as `the job queue`.
    package let feature: String
    /// Whether the script relies on the server's run id. A user who may not call INFO is refused then.
    package let needsRunID: Bool
    /// See ``durable``.
    package let needsDurability: Bool
    /// For a reviewer: what the script does, its KEYS and its ARGV, what it returns, and what is atomic.
    package let contract: String
    /// How it was written and assembled; nil for plain Lua.
    package let assembly: LuaFragment?
    private let knownDigest = Mutex<(text: String, bytes: [UInt8])?>(nil)
    /// Whether a client loads the script with each connection.
    private let isPreloaded: Atomic<Bool> = Atomic(false)
    private let wasRequested: Atomic<Bool> = Atomic(false)

    // Not a convenience initialiser: the released declaration is a designated one.
    public init(name: String, _ source: String) {
        self.name = name
        self.source = source
        minimumVersion = "5.0"
        feature = name
        needsRunID = false
        needsDurability = false
        contract = ""
        assembly = nil
    }

    package init(
        name: String, minimumVersion: String = "5.0", feature: String? = nil, needsRunID: Bool = false,
        names: LuaNames = .none, contract: String = "", file: String = #fileID, line: Int = #line, _ text: LuaText
    ) {
        let whole = LuaFragment(names: names, file: file, line: line, text)
        self.name = name
        self.contract = contract
        assembly = whole
        source = whole.source
        self.minimumVersion = minimumVersion
        self.feature = feature ?? name
        self.needsRunID = needsRunID
        needsDurability = false
    }

    private init(durable script: RedisScript) {
        name = script.name
        source = script.source
        minimumVersion = script.minimumVersion
        feature = script.feature
        needsRunID = script.needsRunID
        needsDurability = true
        contract = script.contract
        assembly = script.assembly
    }

    /// The same script, marked as one whose write somebody relies on. A client does not send it to a server that could
    /// lose the write, unless the URL accepts that risk.
    package var durable: RedisScript { Self(durable: self) }

    /// The SHA-1 digest of the source in hexadecimal; nil until a server has returned it.
    public var digest: String? { knownDigest.withLock { $0?.text } }

    func learn(_ digest: String, byHandshake: Bool) {
        knownDigest.withLock { $0 = (digest, Array(digest.utf8)) }
        if byHandshake { isPreloaded.store(true, ordering: .relaxed) }
    }

    /// Asks the server for the digest, unless that is known or on its way. Nobody waits for the answer.
    package func requestDigest(from client: RedisClient) {
        guard digest == nil, !wasRequested.exchange(true, ordering: .relaxed) else { return }
        client.submit(RedisCommand("SCRIPT", "LOAD", RedisArgument(source)).encoded, to: Loader(self), tag: 0)
    }

    private final class Loader: ReplySink {
        private let script: RedisScript

        init(_ script: RedisScript) { self.script = script }

        func receive(_ outcome: ReplyOutcome, tag: Int) {
            switch outcome {
            case .reply(let reply) where reply.kind != .error: script.learn(reply.text, byHandshake: false)
            // A server that refuses the command for good goes on getting the source.
            case .reply(let reply) where ["NOPERM ", "ERR "].contains(where: reply.text.hasPrefix): break
            default: script.wasRequested.store(false, ordering: .relaxed)
            }
        }
    }

    /// Encodes a call: by digest if a client was created with the script and `bySource` is false, else with the source.
    /// - Parameter count: The number of arguments that the sender appends, see
    ///   ``RedisCommand/encodePrefix(_:_:missing:)``.
    public func encodeCall(
        keys: [RedisArgument], arguments: [RedisArgument], missing count: Int = 0, bySource: Bool = false
    ) -> [UInt8] {
        encodeCall(
            keys: keys, arguments: RedisArguments(arguments), missing: count,
            bySource: bySource || !isPreloaded.load(ordering: .relaxed))
    }

    /// Uses any known digest, so the caller must send the source after NOSCRIPT.
    package func encodeCall(
        keys: [RedisArgument], arguments: RedisArguments, missing count: Int = 0, bySource: Bool
    ) -> [UInt8] {
        let keys = RedisArguments(keys)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.headSize + keys.encoded.count + arguments.encoded.count)
        beginCall(keys: keys.count, arguments: arguments.count + count, bySource: bySource, in: &bytes)
        bytes += keys.encoded
        bytes += arguments.encoded
        return bytes
    }

    /// Of a call by digest; more than enough.
    private static let headSize = 100

    /// Encodes the beginning of a call, for a sender that appends keys and arguments piece by piece.
    /// - Parameters:
    ///   - keys: The number of keys that follow.
    ///   - arguments: The number of arguments that follow the keys.
    package func beginCall(keys: Int, arguments: Int, bySource: Bool, in bytes: inout [UInt8]) {
        let digest = bySource ? nil : knownDigest.withLock { $0?.bytes }
        RESPEncoder.beginCall(
            digest == nil ? "EVAL" : "EVALSHA", digest ?? Array(source.utf8), keys: keys, arguments: arguments,
            in: &bytes)
    }

    /// Encodes a call as a command for ``RedisClient/pipeline(_:)``: by digest if a client was created with the script.
    public func command(keys: [RedisArgument], arguments: [RedisArgument]) -> RedisCommand {
        command(keys: keys, arguments: RedisArguments(arguments))
    }

    /// Encodes a call as a command. With `bySource` it also works on a server that may have forgotten the script.
    public func command(keys: [RedisArgument], arguments: RedisArguments, bySource: Bool = false) -> RedisCommand {
        let bySource: Bool = bySource || !isPreloaded.load(ordering: .relaxed)
        return RedisCommand(
            encoded: encodeCall(keys: keys, arguments: arguments, bySource: bySource), needsDurability: needsDurability)
    }
}
