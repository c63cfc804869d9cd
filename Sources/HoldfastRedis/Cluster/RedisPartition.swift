/// One hash slot of a Redis Cluster, which holds all keys of a client.
///
/// A script may only touch keys of one slot, and Holdfast's scripts touch a job or a run together with its queue, its
/// thread and its parent. So every key begins with the hash tag `{name}:`, and the client follows that slot through
/// failovers and from shard to shard. Partitions with different names share nothing.
public struct RedisPartition: Sendable, Hashable {
    /// The name of the partition if a URL gives none.
    public static let standardName: String = "holdfast"

    /// Some nodes of the cluster. The client learns the others from them.
    public var nodes: [RedisAddress]
    public let name: String

    /// - Precondition: `name` has 1 to 64 letters, digits, `_`, `.` or `-`.
    public init(nodes: [RedisAddress], name: String = standardName) {
        precondition(Self.isName(name), Self.nameRule)
        self.nodes = nodes
        self.name = name
    }

    static let nameRule: String = "a partition's name has 1 to 64 letters, digits, _, . or -"

    static func isName(_ name: String) -> Bool { name.wholeMatch(of: /[A-Za-z0-9_.\-]{1,64}/) != nil }

    /// The hash slot: the CRC-16 (XMODEM) of the name, modulo 16,384.
    public var slot: Int {
        var sum: UInt16 = 0
        for byte in name.utf8 {
            sum ^= UInt16(byte) << 8
            for _ in 0..<8 { sum = sum & 0x8000 == 0 ? sum << 1 : sum << 1 ^ 0x1021 }
        }
        return Int(sum & 0x3FFF)
    }

    /// The beginning of every key.
    package var keyPrefix: String { "{\(name)}:" }

    /// A key that never exists, and that every script call declares. While the slot moves, a server turns away a call
    /// with a missing key before it starts. Any other script would start, fail at the first key that has moved, and
    /// keep what it had written.
    var guardKey: RedisArgument { RedisArgument(keyPrefix + "holdfast:absent") }

    /// Whether a server's error says that it has not executed a command, because the slot is not or not wholly there.
    func isTurnedAway(_ error: String) -> Bool {
        let words: [Substring] = error.split(separator: " ", maxSplits: 2)
        switch words.first {
        case "TRYAGAIN", "CLUSTERDOWN": return true
        // A key of another slot is the caller's mistake, and no wait would mend it.
        case "MOVED", "ASK": return words.count > 1 && Int(words[1]) == slot
        default: return false
        }
    }
}

extension RedisPartition: CustomStringConvertible {
    public var description: String { "\(nodes.map(\.description).joined(separator: ","))/\(name)" }
}

extension RedisConfiguration {
    /// The configuration of a client of a Redis Cluster.
    /// - Precondition: The partition lists at least one node.
    public init(partition: RedisPartition) {
        guard let first = partition.nodes.first else { preconditionFailure("name at least one node") }
        self.init(address: first)
        self.partition = partition
    }

    /// The name of a key, or of a prefix of keys, on this server: in a ``partition`` it begins with the hash tag. A
    /// name that has the tag already stays as it is.
    public func key(_ name: String) -> String {
        guard let prefix = partition?.keyPrefix, !name.hasPrefix(prefix) else { return name }
        return prefix + name
    }

    /// The keys to declare for a call of a script; see ``RedisPartition/guardKey``.
    package func declaring(_ keys: [RedisArgument] = []) -> [RedisArgument] {
        partition.map { keys + [$0.guardKey] } ?? keys
    }
}
