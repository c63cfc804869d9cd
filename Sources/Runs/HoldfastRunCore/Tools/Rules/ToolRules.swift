/// The rules for the calls of a tool or a step. Agent files, Swift and Python all build this value, so a rule means the
/// same everywhere.
public struct ToolRules: Sendable {
    public var effect: ToolEffect
    public var approval: ToolApproval = .never
    /// The names and locks of the shared state that a call uses.
    public var names: SharedNames = SharedNames()
    /// How a call with an unknown outcome is repeated, if its effect allows that. Nil leaves it to the caller.
    public var retry: CallRetry?
    /// See ``Tool/keyLifetime``.
    public var keyLifetime: Duration = AnyTool.usualKeyLifetime
    public var onRepeat: RepeatPolicy = .allow
    /// Asks the other side about a call with an unknown outcome, before a person is asked.
    public var lookUp: LookUp?
    /// Lets an operator take a call back.
    public var undo: ToolUndo?
    /// The name of an undo that only the workers of a client have.
    package var remoteUndo: String?
    /// Whether that undo is compared with no read.
    package var isRemoteUndoCommutative: Bool = false
    /// Why the tool's own declaration cannot be followed.
    var wrongDeclaration: String?
    package var origin = EffectOrigin()
    /// Whether the call is a transaction that follows its ``ToolContext/rowCheck``.
    package var countsRows: Bool = false
    /// Whether the work may go on after the body has returned, and so needs `ToolContext.keptLease`.
    package var mayOutliveAttempt: Bool = false
    /// Whether the call starts a child run, which gets its author's reads.
    package var startsRun: Bool = false
    /// Set if the process of the tool can repeat strict reads.
    package var repeater: RepeatedRead.Repeater?

    public init(effect: ToolEffect) { self.effect = effect }

    /// Whether a call's result counts as a read.
    package var isRead: Bool { effect == .pure && (!names.reads.isEmpty || names.usesTags) }

    /// Why these rules cannot be followed; nil if they can.
    package var mistake: String? {
        if let wrongDeclaration { return wrongDeclaration }
        if effect == .pure, !names.writes.isEmpty { return "a pure call writes nothing; change 'effect' or 'writes'" }
        if names.recheck != nil, effect != .pure || names.reads.isEmpty {
            return "'recheck' repeats a read, so it belongs to a pure call with 'reads'"
        }
        if names.mustRead, effect == .pure || names.writes.isEmpty && names.locks.isEmpty && !names.usesTags {
            return "'must_read' belongs to a call with 'writes'"
        }
        if names.isCommutative, names.mustRead || effect == .pure || names.writes.isEmpty && names.locks.isEmpty {
            return "'commutative' belongs to a call with 'writes' and without 'must_read'"
        }
        if let mistake = names.mistakeOfStars(isPure: effect == .pure) { return mistake }
        if lookUp != nil, effect == .pure || effect == .unprotected(onUnknown: .repeat) {
            return "a look-up belongs to a call with an effect that must not happen twice; change 'effect'"
        }
        return nil
    }

    /// These rules for a call that undoes a step. Unless it has names of its own, it writes what the step wrote.
    package func undoing(_ step: ToolRules) -> ToolRules {
        var rules: ToolRules = self
        guard !names.declaresNames, effect != .pure, !step.names.writes.isEmpty else { return rules }
        rules.names = step.names
        rules.names.reads = []
        rules.names.locks = []
        rules.names.usesTags = names.usesTags
        rules.names.isStrict = names.isStrict
        rules.names.given.isOfUndoneStep = true
        return rules
    }

    /// The rules for calls that always have these arguments, whatever the caller gives.
    package func fixing(_ fixed: [String: JSONValue]) -> ToolRules {
        var rules: ToolRules = self
        (rules.approval, rules.names) = (approval.fixing(fixed), names.fixing(fixed))
        rules.lookUp = lookUp?.wrapped { body, arguments, context in
            try await body(.object((arguments.object ?? [:]).merging(fixed) { $1 }), context)
        }
        return rules
    }
}
