/// Tells an attempt which tools have a switch or a cap. It must refuse to call these inside itself, because the engine
/// would not see those calls.
package struct ToolBounds: Sendable {
    private let tools: Set<String>
    /// The names of the attempt's own call, which the engine has judged.
    private let own: [String]
    /// The arguments by which caps have counted that call, by their paths.
    private var counted: [String: JSONValue] = [:]

    /// Nil if no switch or cap of the call's run names a tool.
    package init?(_ controls: EffectControls, _ index: Int, _ order: CallOrder, _ table: CallTable, _ run: RunRequest) {
        func applies(_ scope: EffectScope) -> Bool { scope.matches(agents: order.tool.rules.origin.agents, in: run) }
        tools = Set((controls.switches.map(\.scope) + controls.caps.map(\.scope)).filter(applies).compactMap(\.tool))
        own = order.toolNames
        if tools.isEmpty || table.isOrderedByOperator(in: run) { return nil }
        let arguments = table.completeArguments(of: index, order)
        for cap in controls.caps where applies(cap.scope) && cap.scope.tool.map(own.contains) == true {
            for path in cap.argumentPaths { counted[path] = EffectCap.argument(path, in: arguments) }
        }
    }

    package var json: JSONValue { ["tools": .texts(tools.sorted()), "counted": .object(counted)] }

    /// - Throws: if the attempt must not call this tool.
    package func check(inner tool: String) throws(ToolError) {
        guard tools.contains(tool), !own.contains(tool) else { return }
        throw .permanent(
            "\(tool) was not called, because its switch or cap cannot check it inside the step \(own[0]): make it a "
                + "step of its own, or bound \(own[0]) instead")
    }
}
