/// Marks the entry with which a call with an effect begins or is held. Its readers lack the rules of its tools.
package struct EffectNote: Sendable, Hashable {
    let tool: String
    /// The name under which workers know the tool's undo.
    let undo: String?
    /// Whether the call or its undo is right in any order, so that the undo is checked against nothing.
    let isCommutative: Bool
    /// See ``EffectOrigin``.
    private let otherNames: [String]
    let agents: [String]
    /// Set if the function gets other arguments than the journal has.
    private(set) var arguments: JSONValue?
    /// Whether the call undoes a step of its own run.
    let isUndo: Bool

    var toolNames: [String] { [tool] + otherNames }

    package init(_ index: Int, _ order: CallOrder, in table: CallTable, mask: SecretMask) {
        let rules = order.tool.rules
        tool = order.tool.name
        isUndo = order.undoneStep != nil
        undo = isUndo ? nil : rules.undo == nil ? rules.remoteUndo : tool
        isCommutative =
            rules.names.isCommutative || rules.isRemoteUndoCommutative
            || rules.undo?.tool(.null, order.tool.name).rules.names.isCommutative == true
        otherNames = Array(order.toolNames.dropFirst())
        agents = rules.origin.agents
        guard table.caller == .model || !rules.origin.defaults.isEmpty else { return }
        let complete = table.completeArguments(of: index, order)
        if complete != (try? JSONValue(text: table[index].wanted.givenArguments)) { arguments = mask.masked(complete) }
    }

    var json: JSONValue {
        var members: [String: JSONValue] = ["tool": .string(tool)]
        members["undo"] = undo.map(JSONValue.string)
        if isCommutative { members["commutative"] = true }
        if !otherNames.isEmpty { members["names"] = .texts(otherNames) }
        if !agents.isEmpty { members["agents"] = .texts(agents) }
        if isUndo { members["undoes"] = true }
        members["arguments"] = arguments
        return .object(members)
    }

    init?(stored json: JSONValue?) {
        guard let tool = json?["tool"]?.string else { return nil }
        self.tool = tool
        undo = json?["undo"]?.string
        isCommutative = json?["commutative"] == true
        otherNames = json?.texts("names") ?? []
        agents = json?.texts("agents") ?? []
        isUndo = json?["undoes"] == true
        arguments = json?["arguments"]
    }
}
