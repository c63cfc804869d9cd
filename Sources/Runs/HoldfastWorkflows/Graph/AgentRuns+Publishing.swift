public import HoldfastAgents

extension AgentRuns {
    /// Stores the nodes and edges of a graph, so that the dashboard draws them for its runs. Call it when a worker
    /// starts. It replaces what was published under the graph's name.
    ///
    /// - Throws: `HoldfastAgents.RunError`
    public func publish<State>(_ graph: Graph<State>) async throws {
        let shape: GraphShape = graph.shape
        var edges: [GraphOutline.Edge] = []
        for edge in shape.edges {
            for target in edge.targets.flatMap(shape.entries) {
                edges += edge.sources.map { GraphOutline.Edge(from: $0, to: target, isChoice: edge.isChoice) }
            }
        }
        let outline: GraphOutline = GraphOutline(
            starts: shape.starts.flatMap(shape.entries), nodes: shape.names, edges: edges)
        try await save(outline, of: graph.name)
    }
}
