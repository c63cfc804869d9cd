import HoldfastAgents

/// A run of a sample: how it is stored, and how it must end after the upgrade.
struct SampleRun: Sendable {
    let id: String
    /// Nil for a run that is not started from its row: a child, or a fork.
    let plan: String?
    let stored: RunStatus
    var agent = "clerk"
    var thread: String?
    /// Whether it can only continue when a lease has ended or a time has come.
    var isLate = false
    /// Whether a person continues it, although it has ended.
    var isReopened = false
    /// The call that the run asks about after the upgrade, and a person's answer.
    var answer: (call: String, verdict: RunDecision.Verdict)?
    var end = RunStatus.completed
    /// Parts of its last text, in their order.
    var says: [String] = []
    /// All its calls, before and after the upgrade, as ``SampleWorker/calls(of:)`` lists them.
    var calls: [String] = []
}

extension SampleRun {
    static let all = ended + queued + waiting + crashed + conversation + workflows

    private static let approve = RunDecision.Verdict.approve(arguments: nil)
    private static let settle = RunDecision.Verdict.settle(result: "a person saw it")

    private static let ended = [
        SampleRun(
            id: "completed", plan: "look; pay, mail:refuse", stored: .completed,
            says: ["look did it", "pay did it", "the account is closed"], calls: ["look 1:0", "mail 2:1", "pay 2:0"]),
        SampleRun(
            id: "stopped", plan: "pay; look", stored: .stopped, agent: "brief", isReopened: true,
            says: ["pay did it", "look did it"], calls: ["look 2:0", "pay 1:0"]),
        SampleRun(
            id: "failed", plan: "mail; model:refuse", stored: .failed, isReopened: true, says: ["mail did it"],
            calls: ["mail 1:0"]),
        SampleRun(id: "failed-unknown", plan: "fax:unknown", stored: .failed, end: .failed, calls: ["fax 1:0"]),
        SampleRun(id: "cancelled", plan: "mail; refund", stored: .cancelled, end: .cancelled, calls: ["mail 1:0"]),
    ]

    /// No worker has seen these runs since they were started, answered or cancelled.
    private static let queued = [
        SampleRun(id: "queued", plan: "pay", stored: .queued, says: ["pay did it"], calls: ["pay 1:0"]),
        SampleRun(
            id: "approved", plan: "mail; refund", stored: .queued,
            says: ["mail did it", "refund did half", "Hurry."], calls: ["mail 1:0", "refund 2:0"]),
        SampleRun(id: "cancelling", plan: "mail; refund", stored: .queued, end: .cancelled, calls: ["mail 1:0"]),
        SampleRun(
            id: "fork", plan: nil, stored: .queued, says: ["look did it", "write did it"], calls: ["write 1:0"]),
    ]

    private static let waiting = [
        SampleRun(
            id: "asks", plan: "mail; pay, refund", stored: .waiting, answer: ("2:1", approve),
            says: ["mail did it", "pay did it", "refund did it"], calls: ["mail 1:0", "pay 2:0", "refund 2:1"]),
        SampleRun(
            id: "denied", plan: "refund", stored: .waiting, answer: ("1:0", .deny(reason: "too much")),
            says: ["too much"]),
        SampleRun(id: "expires", plan: "offer", stored: .waiting, isLate: true, says: ["in time"]),
        SampleRun(
            id: "unknown-settled", plan: "mail:unknown", stored: .waiting, answer: ("1:0", settle),
            says: ["a person saw it"], calls: ["mail 1:0"]),
        SampleRun(
            id: "unknown-repeated", plan: "mail:unknown", stored: .waiting, answer: ("1:0", approve),
            says: ["mail did unknown"], calls: ["mail 1:0", "mail 1:0"]),
        SampleRun(id: "job", plan: "bill:job", stored: .waiting, says: ["billed"], calls: ["bill"]),
        SampleRun(id: "child", plan: "delegate:refund", stored: .waiting, says: ["refund did it"]),
        SampleRun(
            id: "child:1:0", plan: nil, stored: .waiting, answer: ("1:0", approve), says: ["refund did it"],
            calls: ["refund 1:0"]),
        SampleRun(id: "handed", plan: "hand_over:refund; mail", stored: .waiting, says: ["refund did it"]),
        SampleRun(
            id: "handed:1:0", plan: nil, stored: .waiting, answer: ("1:0", approve), says: ["refund did it"],
            calls: ["refund 1:0"]),
        SampleRun(
            id: "time", plan: "pay:later", stored: .waiting, isLate: true, says: ["pay did later"],
            calls: ["pay 1:0", "pay 1:0"]),
        SampleRun(
            id: "outage", plan: "mail; model:outage", stored: .waiting, isLate: true, says: ["mail did it"],
            calls: ["mail 1:0"]),
    ]

    /// The worker died after the effect of a call, and before it recorded the result.
    private static let crashed: [SampleRun] =
        ["look", "pay", "write", "ping"].map { tool in
            SampleRun(
                id: "crashed-\(tool)", plan: "\(tool):crash", stored: .running, isLate: true,
                says: ["\(tool) did crash"], calls: ["\(tool) 1:0", "\(tool) 1:0"])
        } + [
            SampleRun(
                id: "crashed-mail", plan: "mail:crash", stored: .running, isLate: true, answer: ("1:0", settle),
                says: ["a person saw it"], calls: ["mail 1:0"]),
            SampleRun(
                id: "crashed-fax", plan: "fax:crash", stored: .running, isLate: true, end: .failed, calls: ["fax 1:0"]),
            SampleRun(
                id: "crashed-turn", plan: "pay, pay:crash, mail", stored: .running, isLate: true,
                says: ["pay did it", "pay did crash", "mail did it"],
                calls: ["mail 1:2", "pay 1:0", "pay 1:1", "pay 1:1"]),
            SampleRun(
                id: "crashed-model", plan: "mail; model:crash", stored: .running, isLate: true, says: ["mail did it"],
                calls: ["mail 1:0"]),
            SampleRun(
                id: "crashed-child", plan: "delegate:pay:crash", stored: .waiting, isLate: true, says: ["pay did crash"]
            ),
            SampleRun(
                id: "crashed-child:1:0", plan: nil, stored: .running, isLate: true, says: ["pay did crash"],
                calls: ["pay 1:0", "pay 1:0"]),
        ]

    private static let conversation = [
        SampleRun(
            id: "chat-1", plan: "look:first", stored: .completed, thread: "chat", says: ["look did first"],
            calls: ["look 1:0"]),
        SampleRun(
            id: "chat-2", plan: "refund:second", stored: .waiting, thread: "chat", answer: ("1:0", approve),
            says: ["look did first", "refund did second"], calls: ["refund 1:0"]),
        SampleRun(
            id: "chat-3", plan: "pay:third", stored: .pending, thread: "chat",
            says: ["look did first", "refund did second", "pay did third"], calls: ["pay 1:0"]),
        SampleRun(
            id: "idle-1", plan: "look:first", stored: .completed, thread: "idle", says: ["look did first"],
            calls: ["look 1:0"]),
        SampleRun(
            id: "idle-2", plan: "pay:second", stored: .queued, thread: "idle",
            says: ["look did first", "pay did second"], calls: ["pay 1:0"]),
    ]

    private static let workflows = [
        SampleRun(
            id: "steps-completed", plan: "look; mail", stored: .completed, agent: "steps",
            says: ["look did it | mail did it"], calls: ["look 1:0", "mail 2:0"]),
        SampleRun(
            id: "steps-failed", plan: "mail; pay:refuse", stored: .failed, agent: "steps", isReopened: true,
            says: ["mail did it | pay did refuse"], calls: ["mail 1:0", "pay 2:0", "pay 2:0"]),
        SampleRun(
            id: "steps-queued", plan: "pay", stored: .queued, agent: "steps", says: ["pay did it"], calls: ["pay 1:0"]),
        SampleRun(
            id: "steps-ask", plan: "mail; ask; pay", stored: .waiting, agent: "steps", answer: ("2:0", approve),
            says: ["mail did it | yes | pay did it"], calls: ["mail 1:0", "pay 3:0"]),
        SampleRun(
            id: "steps-refund", plan: "refund", stored: .waiting, agent: "steps", answer: ("1:0", approve),
            says: ["refund did it"], calls: ["refund 1:0"]),
        SampleRun(
            id: "steps-unknown", plan: "mail:unknown", stored: .waiting, agent: "steps", answer: ("1:0", settle),
            says: ["a person saw it"], calls: ["mail 1:0"]),
        SampleRun(
            id: "steps-rest", plan: "mail; rest; pay", stored: .waiting, agent: "steps", isLate: true,
            says: ["mail did it | pay did it"], calls: ["mail 1:0", "pay 3:0"]),
        SampleRun(
            id: "steps-job", plan: "bill:steps-job", stored: .waiting, agent: "steps", says: ["billed"], calls: ["bill"]
        ),
        SampleRun(
            id: "steps-child", plan: "delegate:refund", stored: .waiting, agent: "steps", says: ["refund did it"]),
        SampleRun(
            id: "steps-child:1:0", plan: nil, stored: .waiting, answer: ("1:0", approve), says: ["refund did it"],
            calls: ["refund 1:0"]),
        SampleRun(
            id: "steps-crashed-turn", plan: "mail; pay, write:crash", stored: .running, agent: "steps", isLate: true,
            says: ["mail did it | pay did it | write did crash"],
            calls: ["mail 1:0", "pay 2:0", "write 2:1", "write 2:1"]),
        SampleRun(
            id: "steps-crashed-mail", plan: "mail:crash; pay", stored: .running, agent: "steps", isLate: true,
            answer: ("1:0", settle), says: ["a person saw it | pay did it"], calls: ["mail 1:0", "pay 2:0"]),
        SampleRun(
            id: "graph", plan: "it", stored: .waiting, agent: "claim", answer: ("2:0", approve),
            says: ["read did it", "score did it", "yes", "pay did it"], calls: ["pay 3:0", "read 1:0", "score 1:1"]),
        SampleRun(
            id: "graph-crashed", plan: "crash", stored: .running, agent: "claim", isLate: true,
            answer: ("2:0", approve), says: ["read did it", "score did crash", "yes", "pay did it"],
            calls: ["pay 3:0", "read 1:0", "score 1:1", "score 1:1"]),
    ]
}
