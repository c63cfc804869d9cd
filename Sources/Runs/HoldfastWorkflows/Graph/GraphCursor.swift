/// Where a run is in its graph.
struct GraphCursor: Sendable {
    /// The nodes that run now, or next.
    var active: [String]
    /// Which sources of a join have ended, by the number of its edge.
    private var arrived: [Int: Set<String>] = [:]

    init(_ shape: GraphShape) {
        active = []
        active = shape.starts.flatMap(shape.entries)
    }

    /// Follows the edges from the active nodes, which have ended.
    /// - Parameter choose: The nodes that the state chooses after a node.
    mutating func advance(in shape: GraphShape, choose: (String) -> [String]) {
        let ended = active
        active = []
        for name in ended { leave(name, shape, choose) }
        // The innermost graphs first: their end may be the end of the graph around them.
        for group in shape.groups.keys.sorted(by: { ($0.count, $0) > ($1.count, $1) }) {
            let isInside = { (name: String) in name.hasPrefix("\(group)/") }
            if ended.contains(where: isInside), !active.contains(where: isInside) { leave(group, shape, choose) }
        }
    }

    private mutating func leave(_ name: String, _ shape: GraphShape, _ choose: (String) -> [String]) {
        for (number, edge) in shape.edges.enumerated() where edge.sources.contains(name) {
            if edge.sources.count > 1 {
                arrived[number, default: []].insert(name)
                guard arrived[number]?.count == Set(edge.sources).count else { continue }
                arrived[number] = nil
            }
            for target in edge.isChoice ? choose(name) : edge.targets {
                for entry in shape.entries(of: target) where !active.contains(entry) { active.append(entry) }
            }
        }
    }
}
