/// Which nodes are asked first for a name. All clients come to the same result: it is rendezvous hashing over the
/// places in the configuration (Thaler and Ravishankar, 1998), with FNV-1a.
enum NodePreference {
    /// The name's home: the node that is asked first when clients compete.
    static func home(of name: LockName, nodes: Int) -> Int {
        first(of: NodeSet(first: nodes), hash(name)) ?? 0
    }

    /// The first `count` of `nodes` for this name; all of them when there are no more.
    static func preferred(_ count: Int, of nodes: NodeSet, for name: LockName) -> NodeSet {
        let common = hash(name)
        var (chosen, rest) = (NodeSet(), nodes)
        for _ in 0..<count {
            guard let next = first(of: rest, common) else { break }
            rest.remove(next)
            chosen.insert(next)
        }
        return chosen
    }

    private static func first(of nodes: NodeSet, _ common: UInt64) -> Int? {
        nodes.max { weight($0, common) < weight($1, common) }
    }

    private static func hash(_ name: LockName) -> UInt64 { step(name.text.utf8.reduce(0xCBF2_9CE4_8422_2325, step), 0) }

    private static func weight(_ node: Int, _ common: UInt64) -> UInt64 {
        var hash = step(common, UInt8(truncatingIfNeeded: node))
        // The last byte alone would change too few bits of an FNV hash.
        hash = (hash ^ (hash >> 33)) &* 0xFF51_AFD7_ED55_8CCD
        return hash ^ (hash >> 33)
    }

    private static func step(_ hash: UInt64, _ byte: UInt8) -> UInt64 { (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
}
