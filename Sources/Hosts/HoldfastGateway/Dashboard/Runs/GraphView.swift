import HoldfastAgents

/// Draws the graph of a workflow from top to bottom, with the nodes that a run has passed and those that it is at.
struct GraphView: Sendable {
    /// A larger picture helps nobody.
    private static let mostNodes: Int = 100
    private static let width: Int = 150
    private static let height: Int = 34
    private static let column: Int = 166
    private static let row: Int = 66
    /// The room on the right for edges that lead back or skip a row.
    private static let margin: Int = 48

    private let outline: GraphOutline
    /// The nodes of each row.
    private(set) var rows: [[String]] = []
    private(set) var passed: Set<String> = []
    /// The nodes of the run's last step, unless it has completed.
    private(set) var current: Set<String> = []
    private let tone: Tone

    init?(_ outline: GraphOutline, _ entries: [RunEntry], status: RunStatus) {
        guard (1...Self.mostNodes).contains(outline.nodes.count) else { return nil }
        self.outline = outline
        tone = status == .running || status == .queued ? .busy : status.tone
        for case .planned(let steps) in entries.map(\.event) {
            current = Set(steps.map(\.tool))
            passed.formUnion(current)
        }
        if status == .completed { current = [] }
        let depths: [String: Int] = Self.depths(outline)
        rows = (0...(depths.values.max() ?? 0)).map { depth in outline.nodes.filter { depths[$0] ?? 0 == depth } }
    }

    /// Each node lies below all nodes that lead to it, apart from those that it leads to itself.
    private static func depths(_ outline: GraphOutline) -> [String: Int] {
        // The first nodes stay at the top, whatever leads back to them.
        let edges: [GraphOutline.Edge] = outline.edges.filter { !outline.starts.contains($0.to) }
        var (seen, finished): (Set<String>, [String]) = ([], [])
        func visit(_ node: String) {
            guard seen.insert(node).inserted else { return }
            for edge in edges where edge.from == node { visit(edge.to) }
            finished.append(node)
        }
        for node in outline.starts + outline.nodes { visit(node) }
        // In this order, only an edge that closes a cycle comes from a later node.
        var depths: [String: Int] = [:]
        for node in finished.reversed() {
            depths[node] =
                edges.filter { $0.to == node }.compactMap { depths[$0.from] }.max().map { $0 + 1 } ?? 0
        }
        return depths
    }

    var markup: Markup {
        let widest: Int = rows.map(\.count).max() ?? 1
        var corners: [String: (x: Int, y: Int)] = [:]
        for (depth, nodes) in rows.enumerated() {
            for (place, node) in nodes.enumerated() {
                corners[node] = (2 + (2 * place + widest - nodes.count) * Self.column / 2, 2 + depth * Self.row)
            }
        }
        let right: Int = widest * Self.column + Self.margin
        let edges: Markup = Markup(outline.edges) { edge in
            guard let from = corners[edge.from], let to = corners[edge.to] else { return "" }
            return """
                <path class="edge\(edge.isChoice ? " choice" : "")" marker-end="url(#arrow)"
                d="\(Self.path(from, to, right: right))"></path>
                """
        }
        let nodes: Markup = Markup(outline.nodes) { name in corners[name].map { node(name, at: $0) } ?? "" }
        let place: String = current.isEmpty ? "" : " The run is at \(current.sorted().joined(separator: " and "))."
        return """
            <h2>Graph</h2><div class="sheet graph" id="graph"><p class="quiet">Dotted arrows are choices.\(place)</p>
            <svg role="img" aria-label="The workflow's graph" width="\(right)"
            viewBox="0 0 \(right) \(rows.count * Self.row - 26)">
            <marker id="arrow" markerWidth="7" markerHeight="6" refX="6" refY="3" orient="auto">
            <path d="M0 0L7 3L0 6z"></path></marker>\(edges)\(nodes)</svg></div>
            """
    }

    private func node(_ name: String, at corner: (x: Int, y: Int)) -> Markup {
        let state: String = current.contains(name) ? "current \(tone.rawValue)" : passed.contains(name) ? "good" : ""
        return """
            <g class="node \(state)"><title>\(name)</title>
            <rect x="\(corner.x)" y="\(corner.y)" width="\(Self.width)" height="\(Self.height)" rx="8"></rect>
            <text x="\(corner.x + Self.width / 2)" y="\(corner.y + 22)">\(.cut(name, to: 16))</text></g>
            """
    }

    /// An edge to the next row is straight. Others go round the rows between them.
    private static func path(_ from: (x: Int, y: Int), _ to: (x: Int, y: Int), right: Int) -> String {
        if to.y - from.y == row { return "M\(from.x + width / 2) \(from.y + height)L\(to.x + width / 2) \(to.y)" }
        let (start, end): (Int, Int) = (from.y + height - 10, to.y + 10)
        return "M\(from.x + width) \(start)C\(right) \(start) \(right) \(end) \(to.x + width + 1) \(end)"
    }
}
