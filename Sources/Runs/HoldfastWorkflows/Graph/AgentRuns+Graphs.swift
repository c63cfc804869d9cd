public import HoldfastAgents

extension AgentRuns {
    /// The states of a run, the first one included, oldest first.
    ///
    /// - Throws: `HoldfastAgents.RunError`, also `damaged` if the graph's updates have changed.
    public func history<State>(of run: String, _ graph: Graph<State>) async throws -> [GraphMoment<State>] {
        let (request, steps) = try await steps(of: run)
        var cursor = GraphCursor(graph.shape)
        var moments = [
            GraphMoment(step: 0, nodes: [], state: State(try Stored.input(request.input, as: State.Input.self)))
        ]
        for calls in steps where calls.allSatisfy({ if case .succeeded? = $0.outcome { true } else { false } }) {
            moments.append(try graph.follow(calls, from: moments[moments.count - 1], &cursor))
        }
        return moments
    }

    /// Makes a request for a new run that begins with the first steps of this one, and with other changes of the state.
    /// Start it under a new id. The effects of these steps remain, and are not repeated.
    ///
    /// - Parameters:
    ///   - step: ``GraphMoment/step`` of the state from which the new run continues, from 1.
    ///   - updates: Changes of that state, which the edges after this step already see.
    /// - Throws: `HoldfastAgents.RunError`: `notFound`; `invalid` when the run has fewer steps.
    public func fork<State>(
        _ run: String, _ graph: Graph<State>, at step: Int, updating updates: [State.Update]
    ) async throws -> Fork {
        guard let changes = try JSONValue(recording: updates).array else { return try await fork(run, at: step) }
        return try await fork(run, at: step, adding: changes)
    }
}
