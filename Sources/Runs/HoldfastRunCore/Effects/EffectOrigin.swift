/// The facts about a call that its name and its arguments in the journal leave out. A replay does not compare them.
package struct EffectOrigin: Sendable {
    /// The names under which its function was declared, if a step or a toolset has given it another.
    package var names: [String] = []
    /// The agents within its run that enclose the call, as after a handoff.
    package var agents: [String] = []
    /// The arguments that its function gets from defaults or from a partial.
    package var defaults: [String: JSONValue] = [:]

    package init() {}
}

extension CallOrder {
    /// The names by which a scope finds the call.
    package var toolNames: [String] { [tool.name] + tool.rules.origin.names.filter { $0 != tool.name } }
}

extension CallTable {
    /// The arguments as the call's function gets them.
    func completeArguments(of index: Int, _ order: CallOrder) -> JSONValue {
        let given = arguments(of: index, order)
        let defaults = order.tool.rules.origin.defaults
        guard !defaults.isEmpty, let members = given.object else { return given }
        return .object(members.merging(defaults) { own, _ in own })
    }
}
