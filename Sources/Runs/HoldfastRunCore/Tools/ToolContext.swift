public import HoldfastValues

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
    package var inheritedThread: String?
    /// How often the call was repeated on purpose. An attempt that was only interrupted is followed by one of the same
    /// generation, which must find the job or run of the first and not start another.
    package var generation: Int = 0
    /// The rules that the call's tool does not have.
    package var lackedGuards: [ToolGuard] = []
    /// Set if the call goes on under the idempotency key of a step that a ``RunRewind`` has set aside.
    package var keyPlace: CallPlace?
    /// What a run needs of this one if the call starts it.
    package var parent: RunParent?
    /// Whether an earlier attempt of this call has ended without a known outcome.
    package var mayHaveActed: Bool = false
    /// Set if the tool has ``SharedNames``.
    package var locking: (any CallLocking)?
    /// Set if the call starts work elsewhere that must not happen twice, and its run has a witness.
    package var witness: (any CallWitness)?
    /// Set for an attempt of a workflow's step.
    package var resultType: AttemptType?
    /// Set for an attempt with an effect in a durable run.
    package var origin: CallOrigin?
    /// Set with ``origin``, for the runs that the attempt starts.
    package var startingCall: StartingCall?
    package var bounds: ToolBounds?
    /// Set if the tool or its step has an undo.
    package var reportedStarts: ReportedStarts?
    /// Set if a cap limits the rows of the attempt's transaction.
    package var rowCheck: RowCheck?
    /// Set for an attempt in a durable run.
    package var output: StreamPart?
    package var stop: RunStop?

    /// Whether the run has been cancelled. A call with an effect is never cut off, so a long one may look here.
    public var isRunCancelled: Bool { stop?.isRequested == true }

    /// The fencing token of the locks that the call holds for its ``SharedNames``; nil if it holds none.
    public var token: FencingToken? { locking?.token }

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
    public var idempotencyKey: String { "\(runID):\(keyPlace?.step ?? step):\(keyPlace?.index ?? index)" }

    public static func == (left: ToolContext, right: ToolContext) -> Bool {
        (left.idempotencyKey, left.attempt, left.values, left.thread)
            == (right.idempotencyKey, right.attempt, right.values, right.thread)
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(idempotencyKey) }
}

/// Holds the locks of a call's ``SharedNames`` around its body.
package protocol CallLocking: Sendable {
    /// Nil while the call holds no lock.
    var token: FencingToken? { get }

    func call(
        _ tool: AnyTool, _ arguments: JSONValue, _ context: ToolContext, body: @escaping AnyTool.Body
    ) async throws -> JSONValue
}

/// The witness for work that a call starts elsewhere, and that must not happen twice. The run's own mark is not enough
/// there, because the store may keep the call and forget what became of its work.
package protocol CallWitness: Sendable {
    var marks: WorkMarks { get }

    /// Whether ``mark()`` has succeeded for this work.
    func isMarked() async throws(LockError) -> Bool
    func mark() async throws(LockError)
}

/// The output of an attempt becomes void if the attempt fails or the call is repeated. Outside a durable run nobody
/// reads it.
extension ToolContext {
    /// Adds a piece of text to the run's stream, without waiting for the store.
    public func emit(text: String) { output?.emit(text: text) }

    /// Adds an event of your own to the run's stream, without waiting for the store.
    /// - Throws: `RunError.invalid` unless the name has 1 to 100 bytes, and the data at most 64 KiB.
    public func emit(_ name: String, _ data: JSONValue = .null) throws(RunError) { try output?.emit(name, data) }
}
