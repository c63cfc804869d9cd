import HoldfastRedis
import HoldfastRuntime

/// Tries again and again for a lock that was refused. A release wakes it. A timer wakes it, too, at the latest when the
/// holder's lease must have ended, so a lost message never hangs it.
struct LockWaiter: Sendable {
    /// The longest time between two attempts while the lock's release would be announced.
    static let longestPause = Duration.seconds(1)

    private let cluster: LockCluster
    private let request: LockRequest
    private let wait: LockWait
    private let began: Instant
    private let home: Int
    private let releaseSignal: ReleaseSignal
    private let attempt: @Sendable (_ home: Int?) async -> Result<Lease, LockError>

    init(
        _ cluster: LockCluster, _ request: LockRequest, _ wait: LockWait, _ began: Instant, home: Int,
        _ attempt: @escaping @Sendable (_ home: Int?) async -> Result<Lease, LockError>
    ) {
        self.cluster = cluster
        self.request = request
        self.wait = wait
        self.began = began
        self.home = home
        self.attempt = attempt
        // If only a majority holds the lock, only these nodes announce its release. One lost message would leave less
        // than a majority to be heard, so more than half of these nodes is enough.
        let majority = cluster.quorum.majority
        releaseSignal = ReleaseSignal(
            home: home, enough: cluster.configuration.asks == .all ? majority : majority / 2 + 1)
    }

    func run(after first: LockError) async -> Result<Lease, LockError> {
        let channels = Set(request.channels).map(cluster.keys.channel)
        return await withTaskGroup(of: Void.self) { group in
            for (node, subscriber) in cluster.releases.subscribers.enumerated() {
                for channel in channels {
                    let messages = subscriber.messages(on: channel)
                    group.addTask {
                        for await event in messages where event != .interrupted { releaseSignal.report(from: node) }
                    }
                }
            }
            let result = await attempts(after: first)
            group.cancelAll()
            return result
        }
    }

    private func attempts(after first: LockError) async -> Result<Lease, LockError> {
        let runtime = cluster.runtime
        var failure = first
        var limit = cluster.configuration.firstRetry
        // Whether nodes may keep a mark of this waiting writer, which keeps new readers out.
        var isMarked = first.isByReaders
        var isHomeSilent = first.outcome(of: home) == .noAnswer
        while true {
            var pause = pause(after: failure, &limit)
            let left = wait.remaining(since: began, now: runtime.now)
            if let left { pause = min(pause, left) }
            if Task.isCancelled || cluster.isClosed || left.map({ $0 <= .zero }) == true { break }
            await releaseSignal.wait(atMost: pause, cluster.strand)
            if Task.isCancelled { break }
            releaseSignal.reset()
            // New readers must be kept out at every node, not only at the home. A home that does not answer is skipped
            // until it does.
            switch await attempt(isMarked || isHomeSilent ? nil : home) {
            case .success(let lease):
                // A minority may have refused this attempt and keep a mark, which the release does not remove.
                if request.mode == .exclusive, isMarked { cluster.submit(withdraw, to: cluster.quorum.all) }
                return .success(lease)
            case .failure(let error): failure = error
            }
            isMarked = isMarked || failure.isByReaders
            // If the home was not asked, or not waited for, nothing new is known about it.
            if let outcome = failure.outcome(of: home), outcome != .pending, outcome != .notAsked {
                isHomeSilent = outcome == .noAnswer
            }
        }
        // Readers need not wait for a writer that has given up. An attempt that was cut off may have left a mark, too.
        if isMarked || failure.isCancelled && request.mode == .exclusive {
            await cluster.submitAndWait(withdraw, to: cluster.quorum.all)
        }
        return .failure(Task.isCancelled ? .cancelled(name: request.text) : failure)
    }

    private var withdraw: RoundRequest { OwnerRequests(request, owner: "", keys: cluster.keys).withdraw }

    /// If a holder is known, the pause lasts until its lease ends. Otherwise it is a random time whose limit grows
    /// ("full jitter"), so that competitors do not meet again.
    private func pause(after failure: LockError, _ limit: inout Duration) -> Duration {
        let runtime = cluster.runtime
        if case .held(_, let left?, _) = failure {
            limit = cluster.configuration.firstRetry
            return min(left, Self.longestPause) + runtime.jitter(upTo: .milliseconds(10))
        }
        defer { limit = min(limit * 2, cluster.configuration.maximumRetry) }
        return runtime.jitter(upTo: limit)
    }
}

extension LockError {
    /// One node's outcome in the attempt that failed.
    fileprivate func outcome(of node: Int) -> NodeOutcome? {
        switch self {
        case .held(_, _, let nodes), .unavailable(_, let nodes): nodes.indices.contains(node) ? nodes[node] : nil
        case .invalid, .lost, .cancelled: nil
        }
    }

    fileprivate var isCancelled: Bool { if case .cancelled = self { true } else { false } }

    /// Whether readers kept a writer out.
    var isByReaders: Bool {
        switch self {
        case .held(_, _, let nodes), .unavailable(_, let nodes):
            nodes.contains { if case .heldByReaders = $0 { true } else { false } }
        case .invalid, .lost, .cancelled: false
        }
    }
}
