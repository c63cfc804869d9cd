/// A step that its run takes back if it is refused or cancelled, as it was really made.
package struct UndoableStep: Sendable {
    package let place: CallPlace
    package let call: ToolCall
    /// Nil if its function has got the arguments that the code or the model gave.
    package private(set) var changedArguments: JSONValue?
    /// Null if its outcome is unknown.
    package private(set) var result: JSONValue = .null

    init?(_ made: CallTable.Call, at place: CallPlace) {
        guard made.wanted.isUndoable, made.setAside == nil else { return nil }
        (self.place, call, changedArguments) = (place, made.wanted, made.approval.edited)
        guard case .succeeded(let stored)? = made.outcome else {
            if made.wanted.isUndoneInDoubt, made.mayHaveTakenEffect { return }
            return nil
        }
        result = stored
        guard let shown = FrameworkValues.toolResult(stored) else { return }
        // A framework makes a result of a tool's refusal, and wraps what the function has returned.
        if made.details.didNothing || FrameworkValues.isToolError(stored) { return nil }
        result = made.details.type?["returned"] ?? stored["$found"] ?? shown
        changedArguments = made.details.type?["arguments"] ?? changedArguments
    }
}
