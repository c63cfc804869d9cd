/// A loop that passes its history to a step would fill the journal with the square of that history.
extension ToolCall {
    private static let longestArgument: Int = 2048

    /// The step with a digest in the place of each large argument. Nil if it has none.
    var abridged: ToolCall? {
        guard arguments.utf8.count > Self.longestArgument, let whole = (try? JSONValue(text: arguments))?.object else {
            return nil
        }
        var isAbridged = false
        let short = whole.mapValues { value -> JSONValue in
            let size = value.bytes.count
            guard size > Self.longestArgument else { return value }
            isAbridged = true
            return .string("(\(size) bytes with the digest \(CallMark.digest(value)))")
        }
        var call = self
        call.arguments = JSONValue.object(short).text
        return isAbridged ? call : nil
    }
}

extension StepOrder {
    /// Whether an undo, a rule, a person or a model may read the step's arguments from the journal.
    var needsWholeArguments: Bool {
        let rules = tool.rules
        return undo != nil || rules.undo != nil || rules.remoteUndo != nil || !rules.names.isEmpty || rules.startsRun
            || rules.lookUp != nil || tool.approval.isNeeded(for: arguments) || tool.isDelegating || isPassive
            || keepsFirstArguments || role != nil || answer != nil || answerPlace != nil || readers != nil
    }
}

extension RecordedSteps {
    /// Takes the step whether the journal has its arguments or their digests. Its rules may have changed since.
    mutating func take(whole wanted: ToolCall, or earlier: ToolCall? = nil) -> Step? {
        count == 0 ? nil : take(wanted, or: earlier) ?? wanted.abridged.flatMap { take($0) }
    }
}
