import Synchronization

/// A Lua script that the server runs atomically. Declare each script as a constant, and document its KEYS, its ARGV,
/// its result and what makes it atomic.
///
/// EVALSHA needs the digest that the server returns for SCRIPT LOAD, so the digest is never computed here. Until a
/// server has returned it, and when a server has forgotten the script, the source itself is sent.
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
    private let knownDigest = Mutex<(text: String, bytes: [UInt8])?>(nil)

    // Not a convenience initialiser: the released declaration is a designated one.
    public init(name: String, _ source: String) {
        self.name = name
        self.source = source
        minimumVersion = "5.0"
        feature = name
        needsRunID = false
    }

    package init(
        name: String, minimumVersion: String = "5.0", feature: String? = nil, needsRunID: Bool = false, _ source: String
    ) {
        self.name = name
        self.source = source
        self.minimumVersion = minimumVersion
        self.feature = feature ?? name
        self.needsRunID = needsRunID
    }

    /// The SHA-1 digest of the source in hexadecimal; nil until a server has returned it.
    public var digest: String? { knownDigest.withLock { $0?.text } }

    func learn(_ digest: String) { knownDigest.withLock { $0 = (digest, Array(digest.utf8)) } }

    /// Encodes a call: by digest if it is known and `bySource` is false, else with the source.
    /// - Parameter count: The number of arguments that the sender appends, see
    ///   ``RedisCommand/encodePrefix(_:_:missing:)``.
    public func encodeCall(
        keys: [RedisArgument], arguments: [RedisArgument], missing count: Int = 0, bySource: Bool = false
    ) -> [UInt8] {
        encodeCall(keys: keys, arguments: RedisArguments(arguments), missing: count, bySource: bySource)
    }

    func encodeCall(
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

    /// Encodes a call as a command for ``RedisClient/pipeline(_:)``: by digest if it is known, else with the source.
    public func command(keys: [RedisArgument], arguments: [RedisArgument]) -> RedisCommand {
        command(keys: keys, arguments: RedisArguments(arguments))
    }

    /// Encodes a call as a command. With `bySource` it also works on a server that may have forgotten the script.
    public func command(keys: [RedisArgument], arguments: RedisArguments, bySource: Bool = false) -> RedisCommand {
        RedisCommand(encoded: encodeCall(keys: keys, arguments: arguments, bySource: bySource))
    }
}
