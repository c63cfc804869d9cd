import HoldfastRuntime
import Testing

@testable import HoldfastLocks

@Suite struct NodeSetTests {
    /// Against the standard library's sets.
    @Test(arguments: 1...20) func itIsASet(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var draw: Set<Int> { Set((0..<random.next() % 20).map { _ in Int(random.next() % 128) }) }
        for _ in 0..<100 {
            let (one, other) = (draw, draw)
            let (left, right) = (NodeSet(one), NodeSet(other))
            #expect(Array(left) == one.sorted() && left.count == one.count && left.isEmpty == one.isEmpty)
            #expect(Set(left.union(right)) == one.union(other))
            #expect(Set(left.subtracting(right)) == one.subtracting(other))
            #expect((left == right) == (one == other))
            let node = Int(random.next() % 128)
            var (more, less) = (left, left)
            more.insert(node)
            less.remove(node)
            #expect(more.contains(node) && !less.contains(node) && left.contains(node) == one.contains(node))
            #expect(Set(more) == one.union([node]) && Set(less) == one.subtracting([node]))
        }
    }

    @Test(arguments: [0, 1, 5, 99, 127, 128]) func theFirstNodes(_ count: Int) {
        #expect(Array(NodeSet(first: count)) == Array(0..<count))
    }
}
