import Testing

@testable import HoldfastLocks

@Suite struct NodePreferenceTests {
    @Test func everyNodeIsTheHomeOfAFairShareOfNames() throws {
        var counts = Array(repeating: 0, count: 5)
        for number in 0..<5000 { counts[NodePreference.home(of: try LockName("name/\(number)"), nodes: 5)] += 1 }
        #expect(counts.allSatisfy { (800...1200).contains($0) }, "\(counts)")
    }

    @Test func aLostNodeMovesOnlyTheNamesThatLivedThere() throws {
        for number in 0..<1000 {
            let name = try LockName("name/\(number)")
            let before = NodePreference.home(of: name, nodes: 5)
            if before != 4 { #expect(NodePreference.home(of: name, nodes: 4) == before) }
        }
    }
}
