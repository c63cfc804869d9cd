public import HoldfastAgents

/// A workflow that is drawn as nodes and edges.
///
/// The nodes that are active at the same time run in parallel, and each sees the same state. When all of them have
/// ended, their updates are applied in the order of the nodes, and the edges tell which nodes follow. Each node is a
/// step, with all that is promised for steps.
///
///     var graph = Graph<Claim>("claims", start: "read", "check")
///     graph.node("read", .pure) { claim, _ in [.read(document: try await text(of: claim))] }
///     graph.node("check", .pure) { claim, _ in [.scored(try await score(claim))] }
///     graph.question("approve", about: { claim in claim.score }) { _, answer in [.approved(answer.isApproved)] }
///     graph.node("pay", .idempotent) { claim, step in [.paid(try await pay(claim, key: step.idempotencyKey))] }
///     graph.join("read", "check", to: "approve")
///     graph.choice(after: "approve", among: "pay") { claim in claim.isApproved ? ["pay"] : [] }
///     let claims = try Workflow(graph)
public struct Graph<State: GraphState>: Sendable {
    typealias Node = @Sendable (_ name: String, State) throws -> StepOrder

    public let name: String
    /// How many positions a run may have before it fails. Nodes that run at the same time have one position.
    public var longest = 1000
    var shape: GraphShape
    private(set) var nodes: [String: Node] = [:]
    private(set) var choices: [String: @Sendable (State) -> [String]] = [:]

    /// - Parameter start: The nodes with which a run begins.
    public init(_ name: String, start: String...) {
        self.name = name
        shape = GraphShape(starts: start)
    }

    // ---- nodes

    /// Adds a node that executes code.
    ///
    /// - Parameters:
    ///   - effect: What happens if the node is executed twice. It decides what follows if the worker dies in the middle
    ///     of the node. By default a person is asked.
    ///   - body: Returns changes of the state. May throw `HoldfastAgents.ToolWait` to wait for a date without a
    ///     worker.
    public mutating func node(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable (State, ToolContext) async throws -> [State.Update]
    ) {
        add(name) { name, state in
            Step(name, effect, limits: limits) { context in try await body(state, context) }.order
        }
    }

    /// Adds a node that reads or writes shared state. A conflict fails the run, like any failure of a node.
    ///
    /// - Parameter names: Makes the names from the state.
    public mutating func node(
        _ name: String, _ effect: ToolEffect, names: @escaping @Sendable (State) -> SharedNames,
        limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable (State, ToolContext) async throws -> [State.Update]
    ) {
        add(name) { name, state in
            Step(name, effect, limits: limits) { context in try await body(state, context) }.using(names(state)).order
        }
    }

    /// Adds a node that calls a tool. With `AnyTool.job` or `AnyTool.agent` it waits for a job, an agent or another
    /// workflow without a worker.
    ///
    /// - Parameters:
    ///   - arguments: Makes the arguments of the call from the state.
    ///   - result: Makes changes of the state from the result.
    public mutating func call(
        _ name: String, _ tool: some Tool, with arguments: @escaping @Sendable (State) throws -> JSONValue,
        result: @escaping @Sendable (State, JSONValue) throws -> [State.Update]
    ) {
        let tool = AnyTool(tool)
        add(name) { name, state in
            StepOrder(AnyTool(tool).with(name: name), try tool.parameters.checked(try arguments(state))) { report in
                try JSONValue(recording: try result(state, try report.value))
            }
        }
    }

    /// Adds a node that asks a person, and waits for the answer without a worker.
    ///
    /// - Parameters:
    ///   - expires: How long the person may take. Nil sets no limit.
    ///   - details: What the person needs to know.
    ///   - result: Makes changes of the state from the answer.
    public mutating func question<Details: Encodable & SendableMetatype>(
        _ name: String, expires: Duration? = nil, about details: @escaping @Sendable (State) throws -> Details,
        result: @escaping @Sendable (State, PersonsAnswer) throws -> [State.Update]
    ) {
        shape.questions.insert(name)
        add(name) { name, state in
            try .question(name, showing: details(state), expires: expires) { answer in
                try result(state, answer)
            }
        }
    }

    /// Adds a node that waits for some time without a worker.
    public mutating func pause(_ name: String, for span: Duration) {
        add(name) { name, _ in
            var order = StepOrder.pause(name, for: span)
            order.conclude = { report in
                _ = try report.value
                return .array([])
            }
            return order
        }
    }

    /// Adds all nodes of another graph. They are named `NAME/NODE`. An edge to `name` leads to the start of that graph,
    /// and edges from `name` are followed when none of its nodes is active any more.
    ///
    /// - Parameters:
    ///   - state: The part of the state that the other graph works on.
    ///   - update: Makes a change of the whole state from a change of that part.
    public mutating func embed<Part>(
        _ graph: Graph<Part>, as name: String, state part: @escaping @Sendable (State) -> Part,
        update: @escaping @Sendable (Part.Update) -> State.Update
    ) {
        shape.embed(graph.shape, as: name)
        for (inner, node) in graph.nodes {
            nodes["\(name)/\(inner)"] = { name, state in
                var order = try node(name, part(state))
                let conclude = order.conclude
                order.conclude = { report in
                    let updates: [Part.Update] = try conclude(report).restored()
                    return try JSONValue(recording: updates.map(update))
                }
                return order
            }
        }
        for (inner, choice) in graph.choices {
            choices["\(name)/\(inner)"] = { state in choice(part(state)).map { "\(name)/\($0)" } }
        }
    }

    private mutating func add(_ name: String, _ node: @escaping Node) {
        shape.names.append(name)
        nodes[name] = node
    }

    // ---- edges

    /// Lets these nodes follow a node. Several run at the same time.
    public mutating func edge(_ node: String, to next: String...) {
        shape.edges.append(.init(sources: [node], targets: next))
    }

    /// Lets a node follow when all of these nodes have ended.
    public mutating func join(_ nodes: String..., to next: String) {
        shape.edges.append(.init(sources: nodes, targets: [next]))
    }

    /// Lets the state decide which nodes follow a node. An empty list ends this branch.
    ///
    /// - Parameters:
    ///   - targets: All nodes that `choice` can return.
    ///   - choice: Must not depend on anything but the state.
    public mutating func choice(
        after node: String, among targets: String..., by choice: @escaping @Sendable (State) -> [String]
    ) {
        shape.edges.append(.init(sources: [node], targets: targets, isChoice: true))
        choices[node] = choice
    }
}

extension Graph where State.Update == State {
    /// Adds a node that changes the state in place.
    public mutating func change(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable (inout State, ToolContext) async throws -> Void
    ) {
        node(name, effect, limits: limits) { state, context in
            var state = state
            try await body(&state, context)
            return [state]
        }
    }
}
