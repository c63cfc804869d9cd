import HoldfastRedis
import HoldfastRuntime

/// Waits in line for a lock that was refused: carries out the steps that ``Waiting`` decides on.
struct LockWaiter: Sendable {
    private let cluster: LockCluster
    private let request: LockRequest
    private let wait: LockWait
    private let began: Instant
    private let attempt: LockCluster.Attempt
    private let signal: TurnSignal
    private let entry: TicketLimiter.Entry

    init(
        _ cluster: LockCluster, _ request: LockRequest, _ wait: LockWait, _ began: Instant,
        _ attempt: @escaping LockCluster.Attempt
    ) {
        self.cluster = cluster
        self.request = request
        self.wait = wait
        self.began = began
        self.attempt = attempt
        signal = TurnSignal(cluster.quorum, cluster.strand)
        // The local queue limits those who wait for one name, and a durable call returns to its old rank.
        entry = TicketLimiter.Entry(names: request.names.count > 1 && request.waiter == nil ? request.names : [])
    }

    func run(after first: LockError) async -> Result<Lease, LockError> {
        let limit = wait.remaining(since: began, now: cluster.runtime.now)
        await cluster.ticketLimiter.enter(entry, atMost: limit, cluster.strand)
        defer { cluster.ticketLimiter.leave(entry) }
        let ticket = cluster.turns.ticket(
            request.mode, label: request.label ?? cluster.configuration.label, signal: signal)
        defer { cluster.turns.discard(ticket) }
        return await withTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            return await follow(ticket, after: first, &group)
        }
    }

    private func follow(
        _ ticket: LockTicket, after first: LockError, _ listeners: inout TaskGroup<Void>
    ) async -> Result<Lease, LockError> {
        let (runtime, all) = (cluster.runtime, cluster.quorum.all)
        let requests = LineRequests(request, ticket, keys: cluster.keys)
        var waiting = Waiting(
            after: first, rank: cluster.localQueue.readersRank(for: request, since: began),
            hasSeveralNames: request.names.count > 1, cluster.configuration)
        var step = waiting.first
        var isQueued = false
        var standing: StandingRequest?
        var outageSince: Instant?
        func withdraw() {
            if let standing = standing.take() { cluster.withdraw(standing, with: ticket, for: request) }
        }
        steps: while !Task.isCancelled, !cluster.isClosed {
            switch step {
            case .draw(let recalls): step = waiting.drew(await ask(requests.draw(recalls: recalls)))
            case .queue(let rank):
                isQueued = true
                withdraw()
                standing = cluster.standingRequest(for: request)
                signal.reset(owner: standing?.owner)
                let lifetime = cluster.configuration.ticketLifetime
                let verdict = await ask(requests.queue(rank: rank, lifetime: lifetime, standing: standing))
                step = waiting.queued(verdict, at: runtime.now)
            case .attempt:
                withdraw()
                signal.reset()
                switch await attempt(nil, ticket) {
                case .success(let lease):
                    // The next waiter of a semaphore may find another slot. Other waiters wait for the release.
                    cluster.submit(requests.leave(wakesNext: request.semaphore != nil), to: all)
                    if let rank = waiting.rank { cluster.localQueue.served(request, rank: rank, at: runtime.now) }
                    return .success(lease)
                case .failure(let error): step = waiting.attemptFailed(error, at: runtime.now)
                }
            case .listen(let pause):
                outageSince = nil
                guard let pause = limited(pause) else { break steps }
                if listeners.isEmpty, began.duration(to: runtime.now) >= LockTicket.renewal {
                    listenToReleases(&listeners)
                }
                let reports = await signal.wait(atMost: pause)
                if let standing, let handOver = reports.handOver,
                    let lease = cluster.accept(handOver, of: standing, with: ticket, for: request)
                {
                    cluster.rounds.dispatcher.sendSoon(requests.leave(wakesNext: false), for: IgnoredReplies(), to: all)
                    return .success(lease)
                }
                step = waiting.woke(isCalled: reports.isCalled, at: runtime.now)
            case .leave(let pause):
                cluster.ticketLimiter.admitAll(behind: entry)
                withdraw()
                if isQueued { cluster.submit(requests.leave(wakesNext: true), to: all) }
                isQueued = false
                if case .unavailable = waiting.failure, !bears(outageSince: &outageSince) { break steps }
                guard let pause = limited(runtime.jitter(upTo: pause)) else { break steps }
                try? await runtime.sleep(for: pause)
                step = waiting.afterLeaving
            }
        }
        withdraw()
        if isQueued { await cluster.submitAndWait(requests.leave(wakesNext: true), to: all) }
        if Task.isCancelled { return .failure(.cancelled(name: request.text)) }
        return .failure(cluster.refusal == nil ? waiting.failure : cluster.report(for: request.text))
    }

    /// Reports an outage that lasts.
    /// - Returns: False if the caller is a durable call that has waited long enough, or if the locks were moved away.
    private func bears(outageSince since: inout Instant?) -> Bool {
        if cluster.refusal != nil { return false }
        let now: Instant = cluster.runtime.now
        let span: Duration = (since ?? now).duration(to: now)
        since = since ?? now
        if span >= .seconds(1) { cluster.noteOutage() }
        return request.waiter == nil || span < LockCluster.outagePatience
    }

    /// The part of a pause that the caller's time allows; nil if that time is over.
    private func limited(_ pause: Duration) -> Duration? {
        guard let left = wait.remaining(since: began, now: cluster.runtime.now) else { return pause }
        return left > .zero ? min(pause, left) : nil
    }

    private func ask(_ question: RoundRequest) async -> LineMachine.Verdict {
        let round = Round(LineMachine(cluster.quorum, name: request.text), cluster.rounds)
        return await withTaskCancellationHandler {
            await round.run(question, to: cluster.quorum.all, timeout: cluster.configuration.nodeTimeout)
        } onCancel: {
            round.expire()
        }
    }

    /// Clients of versions without lines wake nobody in particular: they announce a release with an empty message. A
    /// waiter that is not served soon listens for these too, or such clients would always be faster.
    private func listenToReleases(_ listeners: inout TaskGroup<Void>) {
        for (node, subscriber) in cluster.releases.subscribers.enumerated() {
            for channel in request.channels {
                let messages = subscriber.messages(on: cluster.keys.channel(channel))
                listeners.addTask {
                    for await event in messages where event == .message([]) { signal.report(from: node) }
                }
            }
        }
    }
}
