/// Takes back a call of a tool, when its workflow fails or an operator asks with `Effects.undo(_:by:)`.
///
/// The undo gets the arguments and the context values of the call, but no secrets. Unless it has names of its own, it
/// writes those that the call wrote. For an operator it writes both.
public struct ToolUndo: Sendable {
    /// Makes the tool that undoes a call, from the call's result and the name of its tool.
    package let tool: @Sendable (JSONValue, String) -> AnyTool

    /// - Parameter tool: It takes the same arguments as the call.
    public init(_ tool: some Tool) { self.tool = { _, _ in AnyTool(tool) } }

    /// - Parameter effect: What happens if the undo itself is made twice.
    public init(
        effect: ToolEffect,
        _ body: @escaping @Sendable (_ arguments: JSONValue, _ result: JSONValue, ToolContext) async throws -> Void
    ) {
        tool = { result, name in
            AnyTool(name: "undo \(name)", description: "", parameters: .verbatim(["type": "object"]), effect: effect) {
                try await body($0, result, $1)
                return .null
            }
        }
    }
}
