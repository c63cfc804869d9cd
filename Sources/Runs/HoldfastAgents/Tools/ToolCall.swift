public import HoldfastLocks

/// A call of a tool that a model asks for.
public struct ToolCall: Sendable, Hashable, Codable {
    /// The id that the model gave to the call. The result refers to it.
    public var id: String
    public var tool: String
    /// The arguments as the model wrote them. They should be JSON, but are not checked yet.
    public var arguments: String
    /// What the server wants back with the call in the next request, such as Gemini's thought signature. Tools do not
    /// see it.
    public var echo: JSONValue?

    public init(id: String, tool: String, arguments: String) {
        self.id = id
        self.tool = tool
        self.arguments = arguments
    }
}

/// The position of a call in its run.
public struct ToolContext: Sendable, Hashable {
    public let runID: String
    /// The number of the model's turn that asked for the call, from 1.
    public let step: Int
    /// The index of the call among the calls of its turn, from 0.
    public let index: Int
    /// The number of the try, from 1. A call whose outcome is unknown is repeated at the same position.
    public let attempt: Int
    /// The context that the run was started with.
    public var values: RunContext = RunContext()
    /// The conversation that the run belongs to.
    public var thread: String?
    /// The conversation of the run at the top, if another run has started this one.
    var inheritedThread: String?
    /// How often the call was repeated on purpose. An attempt that was only interrupted is followed by one of the same
    /// generation, which must find the job or run of the first and not start another.
    package var generation: Int = 0
    /// What a run needs of this one if the call starts it.
    var parent: RunParent?
    /// Whether an earlier attempt of this call has ended without a known outcome.
    var mayHaveActed: Bool = false
    /// Set if the tool has ``SharedNames``.
    package var access: CallAccess?
    /// Set if the call starts work elsewhere that must not happen twice, and its run has a witness.
    package var witness: CallWitness?
    /// Set for an attempt of a workflow's step.
    package var resultType: AttemptType?
    /// Set for an attempt in a durable run.
    package var output: StreamPart?
    var stop: RunStop?

    /// Whether the run has been cancelled. A call with an effect is never cut off, so a long one may look here.
    public var isRunCancelled: Bool { stop?.isRequested == true }

    /// The fencing token of the locks that the call holds for its ``SharedNames``; nil if it holds none.
    public var token: FencingToken? { lease?.token }

    public init(runID: String, step: Int, index: Int, attempt: Int = 1) {
        self.runID = runID
        self.step = step
        self.index = index
        self.attempt = attempt
    }

    /// The key under which the effect of the call is committed at most once.
    ///
    /// The key is the position of the call, `run:step:index`, and does not depend on the arguments. So two calls with
    /// the same arguments have two effects, and a run that is executed again under the same id uses the same keys. The
    /// last two parts are numbers, so the keys of different runs are always different.
    public var idempotencyKey: String { "\(runID):\(step):\(index)" }
}
