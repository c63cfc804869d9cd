import HoldfastValues

/// A set of a cluster's nodes, by their places in the configuration. It is stored as bits, because every step of a
/// round uses such sets.
struct NodeSet: Sendable, Hashable {
    /// The largest cluster whose nodes fit into a set.
    static let maximumNodes = UInt128.bitWidth

    private var bits: UInt128 = 0

    init() {}

    init(_ nodes: some Sequence<Int>) {
        for node in nodes { insert(node) }
    }

    /// - Precondition: `count` is at most ``maximumNodes``.
    init(first count: Int) {
        precondition((0...Self.maximumNodes).contains(count), "a set of nodes has room for \(Self.maximumNodes)")
        bits = count == Self.maximumNodes ? .max : 1 << UInt128(count) - 1
    }

    var isEmpty: Bool { bits == 0 }

    var count: Int { bits.nonzeroBitCount }

    func contains(_ node: Int) -> Bool { bits & Self.bit(node) != 0 }

    mutating func insert(_ node: Int) { bits |= Self.bit(node) }

    mutating func remove(_ node: Int) { bits &= ~Self.bit(node) }

    func union(_ others: NodeSet) -> NodeSet { NodeSet(bits: bits | others.bits) }

    func subtracting(_ others: NodeSet) -> NodeSet { NodeSet(bits: bits & ~others.bits) }

    private init(bits: UInt128) { self.bits = bits }

    private static func bit(_ node: Int) -> UInt128 { 1 << UInt128(node) }
}

extension NodeSet: ExpressibleByArrayLiteral {
    init(arrayLiteral nodes: Int...) { self.init(nodes) }
}

/// Iterates in the order of the configuration.
extension NodeSet: Sequence {
    struct Iterator: IteratorProtocol {
        fileprivate var rest: UInt128

        mutating func next() -> Int? {
            if rest == 0 { return nil }
            defer { rest &= rest - 1 }
            return rest.trailingZeroBitCount
        }
    }

    func makeIterator() -> Iterator { Iterator(rest: bits) }
}

extension NodeSet: CustomStringConvertible {
    var description: String { "\(Array(self))" }
}

extension Quorum {
    /// All nodes of the cluster.
    var all: NodeSet { NodeSet(first: nodes) }
}
