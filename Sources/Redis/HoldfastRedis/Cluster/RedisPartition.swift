/// The part of a Redis Cluster that an installation uses: one hash slot, or ``count`` of them.
///
/// A script may only touch keys of one slot, and Holdfast's scripts touch a job or a run together with its queue, its
/// thread and its parent. So every key begins with the hash tag of a partition, and a client follows that slot through
/// failovers and from shard to shard. Installations with different names share nothing.
public struct RedisPartition: Sendable, Hashable {
    /// The name of the installation if a URL gives none.
    public static let standardName: String = "holdfast"
    public static let maximumCount: Int = 96
    private static let slots: Int = 16_384

    /// Some nodes of the cluster. The client learns the others from them.
    public var nodes: [RedisAddress]
    public let name: String
    /// How many partitions the jobs and runs are spread over. All clients of an installation need the same number.
    public let count: Int
    /// Which of the partitions this is; nil for the whole installation, whose own keys are in the first one.
    package private(set) var index: Int?
    private var tag: String

    /// - Precondition: `name` has 1 to 64 letters, digits, `_`, `.` or `-`, and `count` is 1 to ``maximumCount``.
    public init(nodes: [RedisAddress], name: String = standardName, count: Int = 1) {
        precondition(Self.isName(name), Self.nameRule)
        precondition((1...Self.maximumCount).contains(count), "there are 1 to \(Self.maximumCount) partitions")
        (self.nodes, self.name, self.count, tag) = (nodes, name, count, name)
    }

    static let nameRule: String = "a partition's name has 1 to 64 letters, digits, _, . or -"

    static func isName(_ name: String) -> Bool { name.wholeMatch(of: /[A-Za-z0-9_.\-]{1,64}/) != nil }

    /// The hash slot of the first partition: the CRC-16 (XMODEM) of the name, modulo 16,384.
    public var slot: Int { Self.slot(of: tag) }

    private static func slot(of tag: String) -> Int {
        var sum: UInt16 = 0
        for byte in tag.utf8 {
            sum ^= UInt16(byte) << 8
            for _ in 0..<8 { sum = sum & 0x8000 == 0 ? sum << 1 : sum << 1 ^ 0x1021 }
        }
        return Int(sum) % slots
    }

    /// All partitions of the installation. Their tags are part of the stored format.
    ///
    /// The slots are cut into ``count`` equal ranges, and each range gets one partition. So shards with equal shares of
    /// the slots get equal shares of the partitions. The first tag is the name. Each other one is `NAME/INDEX.N`, with
    /// the lowest N that puts it into the middle half of its range.
    package var all: [RedisPartition] {
        let first: Int = Self.slot(of: name) * count / Self.slots
        return (0..<count).map { index in
            var partition: RedisPartition = self
            (partition.index, partition.tag) = (index, name)
            let quarter: Int = (first + index) % count * 4
            var number: Int = 0
            while index > 0, !(quarter + 1...quarter + 2).contains(partition.slot * count * 4 / Self.slots) {
                partition.tag = "\(name)/\(index).\(number)"
                number += 1
            }
            return partition
        }
    }

    /// The beginning of every key.
    package var keyPrefix: String { "{\(tag)}:" }

    /// A name with this partition's tag. It replaces the tag of another partition of the installation.
    func key(_ text: String) -> String {
        let isTagged: Bool = text.utf8.starts(with: "{\(name)}:".utf8) || text.utf8.starts(with: "{\(name)/".utf8)
        guard isTagged, let end = text.utf8.firstIndex(of: UInt8(ascii: "}")) else { return keyPrefix + text }
        return keyPrefix + String(decoding: text.utf8[end...].dropFirst(2), as: UTF8.self)
    }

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
    public var description: String { "\(nodes.map(\.description).joined(separator: ","))/\(tag)" }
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
    public func key(_ name: String) -> String { partition?.key(name) ?? name }

    /// The keys to declare for a call of a script; see ``RedisPartition/guardKey``.
    package func declaring(_ keys: [RedisArgument] = []) -> [RedisArgument] {
        partition.map { keys + [$0.guardKey] } ?? keys
    }
}
