package import HoldfastRuntime
package import HoldfastValues

/// What a run is asked to do. Equal requests under one id are the same run.
public struct RunRequest: Sendable, Hashable {
    /// The name under which the workers know the agent.
    public var agent: String
    public var input: String
    /// What the workers need to create the agent, beside its name. Null for agents that they know already.
    public var settings: JSONValue
    /// The conversation that the run belongs to.
    public var thread: String?
    /// The run that started this run.
    public var parent: String?
    /// Names and values by which people find the run, such as `order` and `4711`. Its children have them too.
    public var labels: [String: String] = [:]
    /// The person who started the run, or the run above it.
    public var startedBy: String?
    /// Values for the run's tools, which the model does not see. A request that is read from a journal has no secrets.
    public var context: RunContext = RunContext()
    /// Pictures and PDFs that belong to the input. In the journal, the input ends with their markers.
    public var attachments: [ModelAttachment] = []
    /// These come before the limits of its agent or workflow.
    public var limits: RunLimits = RunLimits()
    /// The run begins so long after its start. It has its thread meanwhile.
    public var delay: Duration?
    /// The tokens and the cost that the models of the run and of the runs below it may use. An agent's own limits
    /// hold too.
    package var budget: RunBudget = RunBudget()
    /// Set if the starter knows more than the name of the code. Workers with other code leave the run alone.
    package var kind: RunKind?
    /// Whether the events that the run leaves unread start the next run of its thread.
    package var forwardsEvents: Bool = false
    /// Set if the run continues another one.
    package var link: Successor.Link?
    /// The values that its predecessors have published.
    package var published: [String: JSONValue] = [:]
    /// The time of the schedule for which the run was started.
    package var due: WallTime?
    /// The runs of which this one is a copy, the nearest last.
    package var originals: [String] = []
    /// The thread whose conversation a copy reads.
    package var originalThread: String?
    /// The span in another process that starts the run. The journal does not have it.
    package var trace: TraceCarrier?
    /// Whether a client has made up the run's id, so that no caller has chosen it. The journal does not have this.
    package var isUnnamed: Bool = false
    /// Limits for this run that come before those of its agent.
    package var retention: RunRetention = RunRetention()
    /// The messages before the input. Nil for those that the thread remembers.
    package var opening: [Message]?
    /// The first steps of a workflow that begins as a copy of another run.
    package var steps: [[CallTable.Call]]?
    /// The order in which the original got the results of these steps.
    package var history: StepHistory?
    /// The reads of the original, if this run is a copy.
    package var reads: ReadSet = ReadSet()
    /// The idempotency keys of the events that the copied steps have received. The journal does not have them.
    package var eventKeys: [String] = []
    /// How many tokens the parent run had left for this run. Only runs of earlier releases have this.
    var tokens: Int?
    /// Set if a call of the parent has started the run.
    package var inherited: RunInheritance?
    /// Set if a call of any run has started this one.
    package var startedIn: StartingCall?
    /// The id of the effect that the run undoes for an operator; see ``UndoOrder``.
    package var undoes: String?
    /// Whether Holdfast has made the request; see ``InternalWork``. The journal does not have this, so no copy has it.
    package var isInternal: Bool = false
    /// That of the release that has started the run, or 0 if it wrote none; see ``ReplayRules``.
    var format = Self.currentFormat
    static let currentFormat: Int64 = 3

    public init(
        agent: String, input: String, settings: JSONValue = .null, thread: String? = nil, parent: String? = nil
    ) {
        self.agent = agent
        self.input = input
        self.settings = settings
        self.thread = thread
        self.parent = parent
    }

    /// Whether both requests start the same run under one id, whoever sends them and with whichever settings.
    package func isSameRun(as other: RunRequest) -> Bool { identity == other.identity }

    /// The input, with a marker for each attachment that no message mentions yet.
    var markedInput: String {
        guard !attachments.isEmpty else { return input }
        let known: Set<String> = Set((opening ?? []).flatMap(\.attachmentIDs) + ModelAttachment.ids(in: input))
        let markers: [String] = attachments.filter { !known.contains($0.id) }.map(\.marker)
        return ([input].filter { !$0.isEmpty } + markers).joined(separator: "\n")
    }

    /// Makes the request independent of the thread, the parent and the person of its run, for a copy. It keeps its
    /// customer, also one that it has only from the run that has started it.
    package mutating func detach() {
        (thread, parent, tokens, inherited, startedBy) = (nil, nil, nil, nil, nil)
        (format, delay, forwardsEvents, link) = (Self.currentFormat, nil, false, nil)
        (startedIn, undoes) = (StartingCall.current ?? startedIn?.withoutKey, nil)
    }
}
