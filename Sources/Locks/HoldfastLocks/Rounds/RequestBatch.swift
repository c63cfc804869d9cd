import HoldfastRedis

/// Requests that travel to nodes in one call. Hands each node's answers to the receivers of the requests.
final class RequestBatch: ReplySink {
    struct Step: Sendable {
        let receiver: any ReplyReceiver
        let request: RoundRequest
        let targets: NodeSet
        let view: VoterView

        init(_ receiver: any ReplyReceiver, _ request: RoundRequest, to targets: NodeSet, in view: VoterView) {
            self.view = view
            self.receiver = receiver
            self.request = request
            self.targets = targets
        }
    }

    /// An answer that is known without asking the node. It is delivered where no lock is held, because it may cause the
    /// next request.
    struct Refusal {
        let steps: [Step]
        let reply: NodeReply
        let node: Int

        func deliver(by dispatcher: RequestDispatcher) {
            for step in steps { dispatcher.deliver(reply, to: step, from: node) }
        }
    }

    private let steps: [Step]
    private let dispatcher: RequestDispatcher
    private let bySource: Bool

    /// - Precondition: There is a step. Several steps are as ``RequestDispatcher/batches(of:)`` puts them together.
    /// - Parameter bySource: Whether to send the script's text, for a node that does not know it.
    init(_ steps: [Step], _ dispatcher: RequestDispatcher, bySource: Bool = false) {
        self.steps = steps
        self.dispatcher = dispatcher
        self.bySource = bySource
    }

    /// Hands the call to the connections of nodes, and adds the answers that are known at once to `refused`.
    /// - Parameters:
    ///   - holding: See ``RedisClient/queue(_:suffix:onlyTo:to:tag:holding:)``.
    ///   - scratch: A buffer to encode in. The connections keep copies.
    func submit(to targets: NodeSet, holding: Bool, _ scratch: inout [UInt8], _ refused: inout [Refusal]) {
        // A call has one view.
        guard steps.allSatisfy({ $0.view === steps[0].view || !$0.request.needsVote }) else {
            for step in steps {
                RequestBatch([step], dispatcher, bySource: bySource)
                    .submit(to: targets, holding: holding, &scratch, &refused)
            }
            return
        }
        scratch.removeAll(keepingCapacity: true)
        if steps.count == 1 {
            steps[0].request.encode(record: dispatcher.record, bySource: bySource, in: &scratch)
        } else {
            RoundRequest.encode(
                together: steps.lazy.map(\.request), record: dispatcher.record, bySource: bySource, in: &scratch)
        }
        for node in targets { submit(scratch, to: dispatcher.nodes[node], holding: holding, &refused) }
    }

    /// A request that needs a vote goes only to the incarnation of the node that is in its view. Other requests go
    /// to the node in any case.
    private func submit(_ encoded: [UInt8], to node: LockNode, holding: Bool, _ refused: inout [Refusal]) {
        let needsVote = steps.contains(where: \.request.needsVote)
        let namesRun: Bool = needsVote || steps[0].request.namesRun
        let view = steps[0].view
        let run = needsVote ? view.voters[node.index]?.runID : namesRun ? node.presentRunID : nil
        let refusal: NodeReply?
        if namesRun, run == nil {
            refusal = node.connectionError.map { .error($0) } ?? .notVoting
        } else {
            let suffix =
                needsVote
                ? view.encoded[node.index]
                : run.map { RedisCommand.encodeArgument(RedisArgument($0)) } ?? (steps.count > 1 ? Self.noRunID : nil)
            refusal = node.client.queue(
                encoded, suffix: suffix, onlyTo: run, to: self, tag: node.index, holding: holding
            ).map { .error($0) }
        }
        guard let refusal else { return }
        let others = needsVote ? steps.filter { !$0.request.needsVote } : []
        let lost = others.isEmpty ? steps : steps.filter(\.request.needsVote)
        refused.append(Refusal(steps: lost, reply: refusal, node: node.index))
        if !others.isEmpty {
            var scratch: [UInt8] = []
            RequestBatch(others, dispatcher, bySource: bySource).submit(
                to: [node.index], holding: holding, &scratch, &refused)
        }
    }

    private static let noRunID = RedisCommand.encodeArgument("")

    func receive(_ outcome: ReplyOutcome, tag node: Int) {
        func server() -> String { dispatcher.nodes[node].client.server }
        switch outcome {
        case .failed(let error): answerAll(.error(error), node)
        case .reply(let cursor) where cursor.kind == .error:
            let reply = NodeReply(cursor, server: server())
            if case .error(let error) = reply, error.serverPrefix == "NOSCRIPT" { return repeatRequests(node, reply) }
            answerAll(reply, node)
        case .reply(let cursor) where steps.count == 1: answer(steps[0], NodeReply(cursor, server: server()), node)
        case .reply(let cursor) where cursor.kind == .array && cursor.value == steps.count:
            var place = 0
            cursor.forEachElement { element in
                answer(steps[place], NodeReply(element, server: server()), node)
                place += 1
            }
        case .reply(let cursor):
            let text = "\(steps.count) steps, but the reply \(cursor.materialized())"
            answerAll(.error(RedisError(.unexpectedReply, .answered, text, server: server())), node)
        }
    }

    private func answer(_ step: Step, _ reply: NodeReply, _ node: Int) {
        dispatcher.deliver(reply, to: step, from: node)
    }

    private func answerAll(_ reply: NodeReply, _ node: Int) { for step in steps { answer(step, reply, node) } }

    /// The node has forgotten the script. The requests that are still wanted are sent again, with the script's text.
    private func repeatRequests(_ node: Int, _ reply: NodeReply) {
        var wanted: [Step] = []
        for step in steps {
            if !bySource, step.receiver.stillWants(step.request) {
                wanted.append(step)
            } else {
                answer(step, reply, node)
            }
        }
        guard !wanted.isEmpty else { return }
        var refused: [Refusal] = []
        var scratch: [UInt8] = []
        RequestBatch(wanted, dispatcher, bySource: true).submit(to: [node], holding: false, &scratch, &refused)
        for refusal in refused { refusal.deliver(by: dispatcher) }
        // A round may have ended meanwhile, and its release may be ahead of this request.
        for step in wanted { step.receiver.wasSent(step.request, lateTo: node) }
    }
}
