/// The names and edges of a graph, without what its nodes do.
struct GraphShape: Sendable {
    struct Edge: Sendable {
        /// With several sources, the edge is followed when all of them have ended.
        var sources: [String]
        var targets: [String]
        /// Whether the state decides which of the targets follow.
        var isChoice = false
    }

    var starts: [String]
    /// The nodes in the order in which they were added.
    var names: [String] = []
    var edges: [Edge] = []
    /// The embedded graphs, and the nodes with which they begin.
    var groups: [String: [String]] = [:]
    /// The nodes that ask a person.
    var questions: Set<String> = []

    mutating func embed(_ other: GraphShape, as name: String) {
        func inner(_ names: [String]) -> [String] { names.map { "\(name)/\($0)" } }
        groups[name] = inner(other.starts)
        for (group, starts) in other.groups { groups["\(name)/\(group)"] = inner(starts) }
        names += inner(other.names)
        questions.formUnion(inner(Array(other.questions)))
        edges += other.edges.map { Edge(sources: inner($0.sources), targets: inner($0.targets), isChoice: $0.isChoice) }
    }

    /// The nodes that a target stands for.
    func entries(of target: String) -> [String] { groups[target].map { $0.flatMap(entries) } ?? [target] }

    /// What is wrong with the graph. Nil if it can be executed.
    var mistake: GraphMistake? {
        if starts.isEmpty { return .noStart }
        var known = Set(groups.keys)
        for name in names where !known.insert(name).inserted { return .twice(name) }
        for name in starts + groups.values.flatMap(\.self) + edges.flatMap({ $0.sources + $0.targets })
        where !known.contains(name) {
            return .unknown(name)
        }
        for edge in edges {
            if edge.targets.isEmpty { return .noTarget(edge.sources[0]) }
            if edge.isChoice, edges.count(where: { $0.isChoice && $0.sources == edge.sources }) > 1 {
                return .twoChoices(edge.sources[0])
            }
        }
        var reached: Set<String> = []
        var next = starts
        while let name = next.popLast() {
            guard reached.insert(name).inserted else { continue }
            next += groups[name] ?? []
            next += edges.filter { $0.sources.contains(name) }.flatMap(\.targets)
        }
        return names.first { !reached.contains($0) }.map { .unreachable($0) }
    }

    /// Whether nodes can run at the same time.
    var isParallel: Bool {
        ([starts] + groups.values + edges.filter { !$0.isChoice }.map(\.targets)).contains { $0.count > 1 }
    }
}

/// A mistake in the definition of a graph.
public enum GraphMistake: Error, Sendable, Hashable, CustomStringConvertible {
    case noStart
    case twice(String)
    case unknown(String)
    case noTarget(String)
    case twoChoices(String)
    case unreachable(String)
    /// A choice returned a node that is not among its targets.
    case strayChoice(after: String, String)
    /// Nodes run at the same time, and each would replace the whole state.
    case lostUpdates

    public var description: String {
        switch self {
        case .noStart: "the graph has no first node: name it with 'start:'"
        case .twice(let name): "the graph has two nodes named \(name)"
        case .unknown(let name): "an edge names \(name), and the graph has no such node"
        case .noTarget(let name): "an edge from \(name) leads to no node"
        case .twoChoices(let name): "there are two choices after \(name): make one of them"
        case .unreachable(let name): "no edge leads to \(name)"
        case .strayChoice(let node, let name):
            "the choice after \(node) returned \(name), which its 'among:' does not name"
        case .lostUpdates:
            "nodes run at the same time, and each would replace the state of the others: give the state an Update type"
        }
    }
}
