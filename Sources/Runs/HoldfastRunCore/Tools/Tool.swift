/// A function that a model can call.
///
/// A property that has a default must have the type of that default, as an optional or not. Otherwise the tool is
/// refused by name.
public protocol Tool<Arguments>: Sendable {
    associatedtype Arguments: Decodable & Sendable

    // With fixed types, Swift would take a default in place of a property of another type, and say nothing.
    associatedtype DeclaredParameters = JSONSchema
    associatedtype DeclaredTimeLimit = Duration
    associatedtype DeclaredApproval = ToolApproval
    associatedtype DeclaredKeyLifetime = Duration
    associatedtype DeclaredRetry = CallRetry?
    associatedtype DeclaredOnRepeat = RepeatPolicy
    associatedtype DeclaredSharedNames = SharedNames
    associatedtype DeclaredLookUp = LookUp?
    associatedtype DeclaredUndo = ToolUndo?

    /// The name that the model uses: 1 to 64 of the characters `a-z A-Z 0-9 _ -`, unique in the tool set.
    var name: String { get }
    /// Tells the model what the tool does and when to use it.
    var description: String { get }
    /// The schema of the arguments, which must be an object. Arguments are checked, and defaults filled in, before they
    /// are decoded. By default the schema is derived from ``Arguments``; write your own for bounds and defaults.
    var parameters: DeclaredParameters { get }
    /// What happens when a call is made twice.
    var effect: ToolEffect { get }
    /// A call is cancelled after this time. A tool that ignores cancellation delays the run.
    var timeLimit: DeclaredTimeLimit { get }
    /// Which calls need a person's permission. The default is none.
    var approval: DeclaredApproval { get }
    /// How long the other side remembers an idempotency key. After that a person is asked before a call with an unknown
    /// outcome is repeated. The default is 23 hours.
    var keyLifetime: DeclaredKeyLifetime { get }
    /// How a call with an unknown outcome is repeated, if its effect allows that. The default, nil, leaves it to
    /// ``AgentLimits/retry``.
    var retry: DeclaredRetry { get }
    /// The policy for a repeated call with equal arguments. By default the call is made.
    var onRepeat: DeclaredOnRepeat { get }
    /// The shared state that a call reads or writes, so that no write rests on a stale read. The default is none.
    var sharedNames: DeclaredSharedNames { get }
    /// Asks the other side about a call with an unknown outcome, before a person is asked. The default is none.
    var lookUp: DeclaredLookUp { get }
    /// Lets an operator take a call back. The default is none.
    var undo: DeclaredUndo { get }

    /// Performs the call.
    /// - Throws: `ToolError.refused` for a mistake that the model can correct, and ``ToolWait`` when the result comes
    ///   later. After any other error the outcome is unknown, except for pure tools.
    func call(_ arguments: Arguments, context: ToolContext) async throws -> JSONValue
}

extension Tool {
    public var parameters: JSONSchema { JSONSchema(of: Arguments.self) }
    public var timeLimit: Duration { .seconds(60) }
    public var approval: ToolApproval { .never }
    public var keyLifetime: Duration { AnyTool.usualKeyLifetime }
    public var retry: CallRetry? { nil }
    public var onRepeat: RepeatPolicy { .allow }
    public var sharedNames: SharedNames { SharedNames() }
    public var lookUp: LookUp? { nil }
    public var undo: ToolUndo? { nil }
}
