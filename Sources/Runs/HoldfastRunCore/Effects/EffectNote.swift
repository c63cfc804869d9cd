/// Marks the entry `called` of a call with an effect. Readers of a journal do not have the rules of its tools.
package struct EffectNote: Sendable, Hashable {
    let tool: String
    /// The name under which workers know the tool's undo.
    let undo: String?
    let isCommutative: Bool

    package init(_ order: CallOrder) {
        tool = order.tool.name
        let declared: String? = order.tool.rules.undo == nil ? order.tool.rules.remoteUndo : order.tool.name
        undo = order.undoneStep == nil ? declared : nil
        isCommutative = order.tool.rules.names.isCommutative
    }

    var json: JSONValue {
        var members: [String: JSONValue] = ["tool": .string(tool)]
        members["undo"] = undo.map(JSONValue.string)
        if isCommutative { members["commutative"] = true }
        return .object(members)
    }

    init?(stored json: JSONValue?) {
        guard let tool = json?["tool"]?.string else { return nil }
        self.tool = tool
        undo = json?["undo"]?.string
        isCommutative = json?["commutative"] == true
    }
}
