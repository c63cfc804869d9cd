import HoldfastRedis
import Synchronization

/// Sends the rounds' requests to the nodes. Requests of many locks that are made within one turn of the strand travel
/// in one call (``LockScripts/together``), as databases commit transactions in groups.
///
/// A node receives the requests in the order in which all rounds sent them, which keeps a release behind its grant. So
/// a request that does not wait for others takes along the requests that wait.
final class RequestDispatcher: Sendable {
    private struct Queue {
        var steps: [RequestBatch.Step] = []
        var isScheduled = false
        /// See ``RequestDispatcher/sendSoon(_:for:to:)``.
        var deferred: [RequestBatch.Step] = []
    }

    let nodes: [LockNode]
    let view: CurrentView
    /// The encoded key of a node's record.
    let record: RedisArguments
    private let queue = Mutex(Queue())
    /// Held while requests are handed to the nodes' connections, so that none overtakes another. Nothing is written and
    /// no reply is delivered under this lock, because a reply may cause the next request. The lock guards a buffer to
    /// encode in.
    private let departure = Mutex<[UInt8]>([])
    private let strand: any Strand

    /// - Parameter record: The key of a node's record.
    init(_ nodes: [LockNode], view: CurrentView, record: RedisArgument, strand: any Strand) {
        self.nodes = nodes
        self.view = view
        self.record = RedisArguments([record])
        self.strand = strand
    }

    /// How many requests have not been handed to the connections.
    var waiting: Int { queue.withLock { $0.steps.count + $0.deferred.count } }

    /// Never suspends. If a request cannot be sent to a node, the receiver gets an error instead of that node's reply,
    /// on the strand or on the thread of a sender.
    /// - Parameter view: That of the receiver's earlier requests, if it counts their replies too.
    func send(_ request: RoundRequest, for receiver: any ReplyReceiver, to targets: NodeSet, in view: VoterView? = nil)
    {
        let step = RequestBatch.Step(receiver, request, to: targets, in: view ?? self.view.value)
        guard request.travelsTogether else { return depart(holding: false, with: step) }
        let isFirst = queue.withLock { queue in
            queue.steps.append(step)
            defer { queue.isScheduled = true }
            return !queue.isScheduled
        }
        if isFirst { strand.execute { self.depart(holding: true) } }
    }

    /// Sends a request within a millisecond, and before every later one. So a new holder's housekeeping does not
    /// compete with its start.
    func sendSoon(_ request: RoundRequest, for receiver: any ReplyReceiver, to targets: NodeSet) {
        let step = RequestBatch.Step(receiver, request, to: targets, in: view.value)
        let isFirst = queue.withLock { queue in
            queue.deferred.append(step)
            return queue.deferred.count == 1
        }
        if isFirst { _ = strand.schedule(after: .milliseconds(1)) { self.depart(holding: true) } }
    }

    /// Takes back a request of ``sendSoon(_:for:to:)``.
    /// - Returns: Whether it had not been sent.
    func cancel(where isMeant: (RequestBatch.Step) -> Bool) -> Bool {
        queue.withLock { queue in
            guard let place = queue.deferred.firstIndex(where: isMeant) else { return false }
            queue.deferred.remove(at: place)
            return true
        }
    }

    /// Hands all waiting requests to the connections, and returns when that is done.
    func finish() async {
        await withUnsafeContinuation { continuation in
            strand.execute {
                self.depart(holding: true)
                continuation.resume()
            }
        }
    }

    /// - Parameter holding: Whether this is the scheduled turn on the strand. The bytes are then written at its end.
    private func depart(holding: Bool, with last: RequestBatch.Step? = nil) {
        var refused: [RequestBatch.Refusal] = []
        let isEmpty = departure.withLock { scratch in
            let (deferred, steps) = queue.withLock { queue in
                if holding { queue.isScheduled = false }
                return (exchange(&queue.deferred, with: []), exchange(&queue.steps, with: []))
            }
            for step in deferred {
                RequestBatch([step], self).submit(to: step.targets, holding: holding, &scratch, &refused)
            }
            submit(steps, holding: holding, &scratch, &refused)
            if let last { RequestBatch([last], self).submit(to: last.targets, holding: false, &scratch, &refused) }
            return steps.isEmpty && deferred.isEmpty
        }
        if holding, !isEmpty {
            for node in nodes { node.client.flush() }
        }
        for refusal in refused { refusal.deliver(by: self) }
    }

    private func submit(
        _ steps: [RequestBatch.Step], holding: Bool, _ scratch: inout [UInt8], _ refused: inout [RequestBatch.Refusal]
    ) {
        guard let first = steps.first else { return }
        if steps.count == 1 {
            return RequestBatch(steps, self).submit(to: first.targets, holding: holding, &scratch, &refused)
        }
        if steps.allSatisfy({ $0.targets == first.targets }) {
            return submit(steps, to: first.targets, holding: holding, &scratch, &refused)
        }
        for node in nodes.indices {
            let own = steps.lazy.filter { $0.targets.contains(node) }
            submit(own, to: [node], holding: holding, &scratch, &refused)
        }
    }

    private func submit(
        _ steps: some Sequence<RequestBatch.Step>, to targets: NodeSet, holding: Bool, _ scratch: inout [UInt8],
        _ refused: inout [RequestBatch.Refusal]
    ) {
        for batch in Self.batches(of: steps) {
            RequestBatch(batch, self).submit(to: targets, holding: holding, &scratch, &refused)
        }
    }

    /// As few batches as possible. The steps of each batch are of different locks, grants first, and the steps of one
    /// lock keep their order.
    static func batches(of steps: some Sequence<RequestBatch.Step>) -> [[RequestBatch.Step]] {
        var batches: [[RequestBatch.Step]] = []
        // For each lock, the first batch behind its last step.
        var earliest: [Int: Int] = [:]
        var firstOpen = 0
        func open(from start: Int) -> Int {
            batches[start...].firstIndex { $0.count < LockScripts.mostTogether } ?? batches.count
        }
        for step in steps {
            firstOpen = open(from: firstOpen)
            let place = open(from: max(firstOpen, earliest[step.request.lock] ?? 0))
            if place < batches.count { batches[place].append(step) } else { batches.append([step]) }
            earliest[step.request.lock] = place + 1
        }
        for place in batches.indices { _ = batches[place].partition { !$0.request.needsVote } }
        return batches
    }
}
