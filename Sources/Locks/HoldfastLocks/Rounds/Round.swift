import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// One round of messages to the nodes: sends requests, hands the replies to a ``RoundMachine``, and carries out what it
/// decides. It takes one object and one continuation, whatever the number of nodes.
///
/// The round ends as soon as the machine has a verdict, and never waits for the slowest node. Later replies still reach
/// the machine, which only records them.
final class Round<Machine: RoundMachine>: ReplyReceiver, Expiring {
    private struct State {
        var machine: Machine
        var verdict: Machine.Verdict?
        /// Unsafe, because a checked continuation costs one more object for each round. The code that resumes it takes
        /// it out of here first.
        var waiter: UnsafeContinuation<Machine.Verdict, Never>?
        /// When the last request was sent to each node; empty when nobody uses the metrics.
        var sent: [Int: Instant] = [:]
        var limit: RoundDeadlines.Place?
        var hedging: Hedging?
        var hadSupersededServer = false
    }

    private struct Hedging {
        let delay: Duration
        /// The time that is left after the present delay.
        var rest: Duration
    }

    private let context: RoundContext
    private let view: VoterView
    private let state: Mutex<State>
    private let afterLateSend: @Sendable (NodeSet, Machine.Verdict) -> Void

    /// - Parameter afterLateSend: Receives the nodes to which a request may have gone out after the verdict, and so
    ///   behind what the round's owner sent then.
    init(
        _ machine: Machine, _ context: RoundContext,
        afterLateSend: @escaping @Sendable (NodeSet, Machine.Verdict) -> Void = { _, _ in }
    ) {
        self.context = context
        view = context.dispatcher.view.value
        self.afterLateSend = afterLateSend
        state = Mutex(State(machine: machine))
    }

    /// Sends `request` to these nodes, and waits for the verdict, at most `timeout`. Cancelling the task does not end
    /// the wait; ``expire()`` does.
    /// - Parameters:
    ///   - hedgeAfter: When the machine may hedge; nil for never.
    ///   - whenSent: Called after the request was sent, before the wait.
    func run(
        _ request: RoundRequest, to first: NodeSet, hedgeAfter: Duration? = nil, timeout: Duration,
        whenSent: () -> Void = {}
    ) async -> Machine.Verdict {
        if let hedgeAfter { state.withLock { $0.hedging = Hedging(delay: hedgeAfter, rest: timeout - hedgeAfter) } }
        send(request, to: first)
        whenSent()
        let limit = context.deadlines.add(self, after: hedgeAfter ?? timeout)
        return await withUnsafeContinuation { continuation in
            let verdict = state.withLock { state -> Machine.Verdict? in
                if state.verdict == nil {
                    state.waiter = continuation
                    state.limit = limit
                }
                return state.verdict
            }
            if let verdict {
                context.deadlines.strike(limit)
                continuation.resume(returning: verdict)
            }
        }
    }

    /// Reads the machine, which also receives the replies that come after the verdict.
    func look<Value>(_ read: (Machine) -> Value) -> Value { state.withLock { read($0.machine) } }

    /// Whether a node has refused the round's view. The next round leaves out the server that it has named.
    var hadSupersededServer: Bool { state.withLock { $0.hadSupersededServer } }

    /// Ends the round now, with the replies that are there.
    func expire() { advance { $0.expire() } }

    func timeIsUp(at place: RoundDeadlines.Place) {
        guard let hedging = state.withLock({ $0.hedging }), hedging.rest > .zero else { return expire() }
        advance { $0.hedge() }
        let (pause, stragglers) = state.withLock { state in
            let pause = state.machine.mayHedge ? min(hedging.delay, hedging.rest) : hedging.rest
            state.hedging?.rest -= pause
            return (pause, state.machine.stragglers)
        }
        for node in stragglers { context.nodes[node].markSlow(at: context.runtime.now) }
        context.deadlines.postpone(self, at: place, by: pause)
    }

    func receive(_ reply: NodeReply, phase: Int, from node: Int) {
        Machine.receive(reply, phase: phase, from: node, in: self)
    }

    func handle(_ reply: NodeReply, _ phase: Int, _ node: Int) {
        if context.meters.isUsed, reply.isFromNode { measure(node) }
        if case .answer(.mayNotVote, _) = reply { context.nodes[node].requestCheck() }
        if case .answer(.superseded, let place) = reply {
            context.leaveOut(place)
            state.withLock { $0.hadSupersededServer = true }
        }
        if case .error(let error) = reply { context.nodes[node].client.noticed(error) }
        advance { $0.receive(reply, phase: phase, from: node) }
    }

    private func measure(_ node: Int) {
        guard let sent = state.withLock({ $0.sent[node] }) else { return }
        context.meters.replied(node, after: sent.duration(to: context.runtime.now))
    }

    /// A request that needs a vote is not repeated after the verdict: a release may be under way then, and a grant
    /// behind it would stay for its whole TTL. A release must arrive in any case.
    func stillWants(_ request: RoundRequest) -> Bool { !request.needsVote || state.withLock { $0.verdict == nil } }

    func wasSent(_ request: RoundRequest, lateTo node: Int) {
        if request.needsVote, let verdict = state.withLock({ $0.verdict }) { afterLateSend([node], verdict) }
    }

    private func advance(_ event: (inout Machine) -> RoundAction<Machine.Verdict>) {
        var toSend: (RoundRequest, NodeSet)?
        var limit: RoundDeadlines.Place?
        let resolved = state.withLock { state -> (UnsafeContinuation<Machine.Verdict, Never>?, Machine.Verdict)? in
            switch event(&state.machine) {
            case .wait: return nil
            case .send(let request, let targets):
                toSend = (request, targets)
                return nil
            case .done(let verdict):
                guard state.verdict == nil else { return nil }
                state.verdict = verdict
                limit = state.limit.take()
                return (state.waiter.take(), verdict)
            }
        }
        if let limit { context.deadlines.strike(limit) }
        // Outside the lock, because a request that cannot be sent is answered at once, on this thread.
        if let (request, targets) = toSend {
            context.runtime.pass(request.phase == 0 ? LockPoint.asking : LockPoint.confirming)
            send(request, to: targets)
            if let verdict = state.withLock({ $0.verdict }) { afterLateSend(targets, verdict) }
        }
        if let (waiter, verdict) = resolved { waiter?.resume(returning: verdict) }
    }

    private func send(_ request: RoundRequest, to targets: NodeSet) {
        if Machine.isForAcquisition { context.acquisitions.add(1, ordering: .relaxed) }
        if context.meters.isUsed {
            let now = context.runtime.now
            state.withLock { state in for node in targets { state.sent[node] = now } }
        }
        context.dispatcher.send(request, for: self, to: targets, in: view)
    }
}
