import HoldfastAgents

extension Workflow where Output: GraphState, Input == Output.Input {
    /// A workflow that executes a graph. Its result is the last state.
    /// - Throws: ``GraphMistake``
    public init(_ graph: Graph<Output>) throws(GraphMistake) {
        if let mistake = graph.shape.mistake { throw mistake }
        if Output.Update.self == Output.self, graph.shape.isParallel { throw .lostUpdates }
        self.init(graph.name) { run, input in try await graph.execute(run, Output(input)) }
    }
}

/// A run that went through too many nodes, probably in a cycle without an end.
public struct GraphTooLong: Error, Sendable, Hashable, CustomStringConvertible {
    public let longest: Int
    public var description: String {
        "the graph has reached its limit of \(longest) positions: check its cycles, or raise Graph.longest"
    }
}

extension Graph {
    func execute(_ run: WorkflowRun, _ state: State) async throws -> State {
        let (ended, begun): ([[CallTable.Call]], [String]) = run.execution.skipEnded()
        var moment = GraphMoment(step: 0, nodes: [], state: state)
        var cursor = GraphCursor(shape)
        for calls in ended { moment = try follow(calls, from: moment, &cursor) }
        // The edges of a node that no longer exists are unknown. Earlier nodes are not needed any more.
        if begun.isEmpty, let last = moment.nodes.first(where: { nodes[$0] == nil }) {
            throw RunError.changed(run: run.id, step: moment.step, recorded: last, wanted: nil)
        }
        if let gone = begun.first(where: { nodes[$0] == nil }) {
            throw RunError.changed(run: run.id, step: moment.step + 1, recorded: gone, wanted: nil)
        }
        if !begun.isEmpty { cursor.active = begun }
        while !cursor.active.isEmpty {
            guard moment.step < longest else { throw GraphTooLong(longest: longest) }
            if cursor.active.count > 1, State.Update.self == State.self { throw GraphMistake.lostUpdates }
            // The orders keep the state. They must be gone before it changes, or it would be copied for each step.
            let results = try await run.perform(try orders(cursor.active, moment.state))
            for result in results { try moment.apply(try result.get()) }
            moment.step += 1
            try advance(&cursor, moment.state)
        }
        return moment.state
    }

    private func orders(_ names: [String], _ state: State) throws -> [StepOrder] {
        try names.map { name in
            guard let node = nodes[name] else { throw GraphMistake.unknown(name) }
            var order = try node(name, state)
            // The edges decide the order of the nodes, so their names may repeat.
            order.closureInput = nil
            return order
        }
    }

    private func advance(_ cursor: inout GraphCursor, _ state: State) throws(GraphMistake) {
        var stray: GraphMistake?
        cursor.advance(in: shape) { node in
            let chosen = choices[node]?(state) ?? []
            let targets = shape.edges.first { $0.isChoice && $0.sources == [node] }?.targets ?? []
            for name in chosen where !targets.contains(name) { stray = .strayChoice(after: node, name) }
            return chosen
        }
        if let stray { throw stray }
    }

    /// Applies recorded steps, without executing them.
    func follow(
        _ calls: [CallTable.Call], from moment: GraphMoment<State>, _ cursor: inout GraphCursor
    ) throws -> GraphMoment<State> {
        var moment = moment
        moment.step += 1
        moment.nodes = calls.map(\.wanted.tool)
        for call in calls {
            guard let outcome = StepResult(call) else { continue }
            try moment.apply(try outcome.result(of: call.wanted.tool).get())
        }
        cursor.active = moment.nodes
        try advance(&cursor, moment.state)
        return moment
    }
}

/// The state of a run after some of its steps.
public struct GraphMoment<State: GraphState>: Sendable {
    /// The number of the step, from 1. 0 is the beginning of the run.
    public internal(set) var step: Int
    /// The nodes that have led to this state.
    public internal(set) var nodes: [String]
    public internal(set) var state: State

    mutating func apply(_ updates: JSONValue) throws {
        let list: [State.Update]
        do { list = try updates.restored() } catch {
            throw RunError.damaged(
                "the update \(updates.text.prefix(200)) does not fit \(State.Update.self): \(error). Let the type read "
                    + "old updates too, then resume the run with 'holdfast agent resume --detach'")
        }
        for update in list { state.apply(update) }
    }
}
