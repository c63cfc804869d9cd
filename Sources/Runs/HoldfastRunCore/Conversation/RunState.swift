package import HoldfastRuntime

/// The state of an agent's run: its conversation, and the calls of its turns.
///
/// The state does not depend on the tools. The journal contains the outcome of every call, refused ones included. So a
/// run can continue even if its tools have changed.
package struct RunState: RunProjection {
    package enum Phase: Sendable, Hashable {
        /// No worker has begun the run.
        case new
        case asking
        case calling
        /// The run has ended, but its end is not recorded yet.
        case ending(RunEnd)
        case over(RunEnd)
    }

    package let runID: String
    package private(set) var phase = Phase.new
    package private(set) var request: RunRequest?
    package private(set) var loop: AgentLoop
    package private(set) var calls: CallTable = CallTable(caller: .model)
    /// People's messages that the model has not seen.
    package private(set) var inbox: [String] = []
    package private(set) var heard = 0
    /// The attachments that the conversation mentions, oldest first.
    package private(set) var attachmentIDs: [String] = []
    /// How many messages at the beginning of the conversation the run can forget, because they are older than the run.
    /// The instructions, which may be among them, must stay.
    package private(set) var older = 0
    /// The conversation before the run forgot parts of it, as long as the model has never answered.
    private var unabridged: (loop: AgentLoop, older: Int)?
    /// Whether the run has ended with a message that the model could not read, whatever else was left out.
    package private(set) var isUnread: Bool = false
    /// How often the run has waited for the model since its last answer.
    package private(set) var outages = 0
    package private(set) var account: BudgetAccount
    private let ownPrice: ModelPrice?

    package init(runID: String, limits: AgentLimits, output: JSONSchema? = nil, price: ModelPrice? = nil) {
        (self.runID, ownPrice) = (runID, price)
        loop = AgentLoop(runID: runID, messages: [], tools: .empty, limits: limits, output: output)
        account = BudgetAccount(
            limits: RunBudget(
                tokens: limits.tokens.map(Double.init), cost: limits.cost, calls: Double(limits.totalToolCalls),
                runs: Double(limits.children)))
    }

    /// The number of the current turn, or of the last one.
    package var step: Int { loop.steps.count }

    package var unread: [String] { inbox.map { "the message \($0.excerpt)" } }
    package var progress: EmitLedger.Progress { EmitLedger.Progress() }

    /// The messages for the next request.
    package var conversation: [Message] { inbox.isEmpty ? loop.messages : loop.messages + inbox.map { .user($0) } }

    package var summary: RunSummary {
        RunSummary(
            turns: step, own: loop.usage, delegated: calls.delegated, calls: loop.callCount, price: price,
            left: account.left, depth: loop.limits.depth)
    }

    private var price: ModelPrice? { ownPrice ?? request?.inherited?.price }

    /// Set if a call of this turn has an unknown outcome that must end the run.
    package var fatalDoubt: StopReason? {
        guard let index = calls.fatal, case .unknown(let message)? = calls[index].outcome else { return nil }
        return .outcomeUnknown(calls[index].wanted, message)
    }

    package mutating func noteEffect(_ note: EffectNote, of event: RunEvent, at time: WallTime) {
        calls.noteEffect(note, of: event, at: time)
    }

    package mutating func apply(_ event: RunEvent, at time: WallTime, details: CallDetails?) {
        calls.apply(event, at: time, details: details)
        account.apply(event, price: price)
        defer { if price == nil, request?.budget.cost != nil { account.noteMissingPrice(of: "its agent") } }
        switch event {
        case .created(let request):
            self.request = request
            // Earlier releases gave a child a share of tokens.
            account.cap(by: request.budget.capped(by: RunBudget(tokens: request.tokens.map(Double.init))))
        case .begun(_, let opening):
            guard phase == .new, let opening else { return }
            older = request?.opening == nil ? opening.count - 1 : 0
            attachmentIDs = opening.flatMap(\.attachmentIDs)
            act(loop.open(with: opening))
        case .answered(let response, let heard): answered(response, heard: heard)
        case .ended, .decided:
            if case .ended(_, .succeeded(let result), _) = event {
                attachmentIDs += ModelAttachment.ids(inResult: result)
            }
            // An unknown outcome keeps the turn open, so that a person can settle it after the run has failed.
            guard phase == .calling, calls.open == 0, calls.fatal == nil else { return }
            act(passOutcomes())
        case .said, .sent, .requested: if let text = event.message { inbox.append(text) }
        case .waiting(_, let isOutage): if isOutage { outages += 1 }
        case .forgot(let first, let count):
            if step == 0, unabridged == nil { unabridged = (loop, older) }
            guard (0...older).contains(count), (0...older - count).contains(first) else { return }
            loop.forget(first, count)
            older -= count
        case .shortened(let bytes): loop.shortenResults(to: bytes)
        case .finished(let end):
            // Forgetting has not helped, and the run may be resumed with a larger context.
            isUnread = unabridged != nil
            if let whole = unabridged.take() { (loop, older) = whole }
            phase = .over(end)
        case .reopened(let turns, _): reopen(turns: turns)
        case .planned, .called, .deferred, .retrying, .lookUp, .asked, .cancelled, .reserved, .returned, .parked: break
        case .observed, .blocked, .conflicted, .carried, .joined, .withdrawn, .marked, .reported, .rewound: break
        }
    }

    /// Gives the model the outcomes of an unfinished turn, so that it repeats no call that has ended or may have.
    /// - Parameter reason: The result of the other calls. Nil says whether each may have taken effect.
    package mutating func closeTurn(_ reason: String? = nil) {
        if loop.phase == .calling { _ = passOutcomes() }
        let made: [CallTable.Call] = calls.current
        loop.close { index in reason ?? CallTable.Call.missingResult(of: index < made.count ? made[index] : nil) }
    }

    /// Ends the run. The end is not recorded yet.
    package mutating func end(_ status: RunStatus, _ reason: String, text: String? = nil) {
        phase = .ending(RunEnd(status, reason: reason, text: text ?? loop.steps.last?.response.text))
    }

    /// Continues a completed run, because a message arrived before its end was recorded.
    package mutating func goOn() {
        loop.resume()
        phase = .asking
    }

    private mutating func answered(_ response: ModelResponse, heard: Int) {
        // Earlier releases dropped the open calls of a run that was resumed.
        if loop.phase == .calling {
            closeTurn()
            loop.failedTurns = 0
        }
        let count = max(0, min(heard - self.heard, inbox.count))
        loop.hear(Array(inbox.prefix(count)))
        inbox.removeFirst(count)
        self.heard += count
        (outages, unabridged) = (0, nil)
        loop.resume()
        let earlierCalls: Int = loop.callCount
        let taken: AgentLoop.Taken = loop.take(response)
        account.charge(response.usage, cost: price?.cost(of: response.usage), calls: loop.callCount - earlierCalls)
        switch taken {
        case .calls:
            phase = .calling
            calls.append(response.calls.map { CallTable.Call(wanted: $0) })
        case .next(let action):
            calls.append([])
            act(action)
        }
    }

    /// An unfinished turn goes on, with its approvals and its questions.
    private mutating func reopen(turns: Int) {
        // A run that was cancelled before it began has no messages yet.
        guard !loop.messages.isEmpty else {
            phase = .new
            return
        }
        loop.extend(turns: turns)
        if loop.phase != .calling {
            closeTurn()
            act(loop.nextTurn())
        } else if calls.open > 0 {
            phase = .calling
        } else {
            act(passOutcomes())
        }
    }

    private mutating func passOutcomes() -> AgentLoop.Action {
        var (outcomes, remarks): ([Int: AgentStep.Outcome], [Int: String]) = ([:], [:])
        var layouts: [Int: JSONLayout] = [:]
        for (index, call) in calls.current.enumerated() {
            layouts[index] = call.details.layout
            remarks[index] = call.remark
            switch call.outcome {
            case .succeeded(let value)?: outcomes[index] = .succeeded(value)
            case .failed(let message)?: outcomes[index] = .failed(message)
            case .unknown(let message)?: outcomes[index] = .unknown(message)
            case nil: break
            }
        }
        return loop.called(outcomes, remarks: remarks, layouts: layouts)
    }

    private mutating func act(_ action: AgentLoop.Action) {
        switch action {
        case .ask: phase = .asking
        case .call: preconditionFailure("a durable run plans its calls itself")
        case .stop(let reason): end(reason.status, "\(reason)")
        }
    }
}

extension StopReason {
    fileprivate var status: RunStatus {
        switch self {
        case .completed: .completed
        case .answerIncomplete, .correctionLimit, .outcomeUnknown, .needsHuman: .failed
        case .turnLimit, .toolCallLimit, .timeLimit: .stopped
        }
    }
}
