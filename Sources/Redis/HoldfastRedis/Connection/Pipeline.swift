import DequeModule
import HoldfastRuntime
import NIOCore
import Synchronization

/// One connection's commands and replies: first in, first out.
///
/// Any task appends to the locked outbox; the strand drains it in batches and hands replies to the waiters in order.
/// A pipeline lives as long as its stream and never reconnects: that is ``Link``'s part.
final class Pipeline: ByteStreamEvents, @unchecked Sendable {
    // @unchecked: everything marked "strand" is touched on the strand only; the rest is immutable or locked.
    private let outbox: Mutex<Outbox>
    let strand: any Strand
    private let runtime: any Runtime
    let address: RedisAddress
    let server: String
    private let partition: RedisPartition?

    // strand
    private var stream: (any ByteStream)?
    private var decoder: ReplyDecoder
    private var inFlight = Deque<Waiter>()
    private var barrier: CommitBarrier?
    private var passedOverReplicas: () -> Int = { 0 }
    private var spare = ByteBuffer()
    private var gate: SplitGate?
    private var watchdog: Watchdog
    private var nextLook: (any StrandTimer)?
    var nextAuthentication: (any StrandTimer)?
    private var ended = false
    /// When the stream was opened.
    private var openedAt: Instant?
    private let maximumBackoff: Duration
    /// Why it takes no further commands, and ends when the last answer is there.
    private(set) var retirement: RedisError?
    private var onOpen: (() -> Void)?
    private var onEnd: ((RedisError) -> Void)?
    /// Takes replies that answer no command; without it such a reply is a protocol violation.
    var onPush: ((ReplyCursor) -> Void)?
    /// Called whenever the last unanswered command got its answer.
    var onIdle: (() -> Void)?
    /// Called when the node of a cluster says that the partition is not, or not wholly, there.
    var onTurnedAway: (() -> Void)?

    // counters, written on the strand, read by tests and benchmarks
    let commandsWritten = Atomic<Int>(0)
    let batchesWritten = Atomic<Int>(0)

    init(
        _ configuration: RedisConfiguration, strand: any Strand, runtime: any Runtime,
        onOpen: @escaping () -> Void, onEnd: @escaping (RedisError) -> Void
    ) {
        outbox = Mutex(
            Outbox(
                maximumOutstanding: configuration.maximumOutstandingCommands,
                maximumBytes: configuration.maximumOutboxBytes))
        self.strand = strand
        self.runtime = runtime
        address = configuration.address
        server = configuration.address.description
        partition = configuration.partition
        decoder = ReplyDecoder(maximumReplyBytes: configuration.maximumReplyBytes)
        maximumBackoff = configuration.maximumBackoff
        watchdog = Watchdog(
            commandTimeout: configuration.commandTimeout, idleCheckInterval: configuration.idleCheckInterval,
            now: runtime.now)
        self.onOpen = onOpen
        self.onEnd = onEnd
    }

    // MARK: - From any task

    /// Queues a command. `.full` and `.closed` leave nothing behind.
    /// - Parameter replies: How many the waiter gets: more than one where the bytes are several commands.
    /// - Parameter holding: The caller is on the strand and drains the pipeline itself, soon.
    func append(
        _ command: [UInt8], suffix: [UInt8]? = nil, _ waiter: Waiter?, replies: Int = 1, holding: Bool = false,
        isSplitTolerant: Bool = false
    ) -> Outbox.Admission {
        let admission = outbox.withLock {
            $0.append(command, suffix: suffix, waiter, replies: replies, isSplitTolerant: isSplitTolerant)
        }
        if case .queued(schedule: true) = admission, !holding { strand.execute { self.drain() } }
        return admission
    }

    /// Waits until the outbox has room again. Cancellation ends the wait.
    func room() async throws(RedisError) {
        let promise = Promise<Void>()
        guard outbox.withLock({ $0.park(promise) }) else { return }
        try await promise.wait(onCancel: RedisError(.cancelled, .notSent, "cancelled while queueing", server: server))
    }

    /// Why the pipeline takes no more commands; nil while it does.
    var closedReason: RedisError? { outbox.withLock { $0.closed } }

    var outstanding: Int { outbox.withLock { $0.outstanding } }

    func endSoon(_ error: RedisError) { strand.execute { self.end(error) } }

    // MARK: - On the strand

    /// Extra patience while a command waits at the server on purpose.
    func allow(extra: Duration) { watchdog.grace = extra }

    /// Puts all later commands behind the commit barrier, unless they are already. Call it after the handshake.
    /// - Parameter passedOverReplicas: Asked for each batch; see ``PromotionOrder/passedOver``.
    func enableBarrier(_ configuration: RedisConfiguration, replicas: Int, passedOverReplicas: @escaping () -> Int) {
        guard barrier == nil else { return }
        barrier = CommitBarrier(configuration, replicas: replicas)
        watchdog.commandTimeout += configuration.replicaTimeout
        self.passedOverReplicas = passedOverReplicas
    }

    /// Lets later commands pass only while the partition is whole, if there is one. Call it after the handshake.
    func enableGate(_ watch: PrimaryWatch?, _ configuration: RedisConfiguration) {
        gate = watch.flatMap { SplitGate($0.splits, configuration) }
    }

    /// Whether the stream ever stood.
    private(set) var wasOpened = false

    /// Ends the connection: what was sent fails with an unknown outcome, what was queued as not sent.
    func end(_ error: RedisError) {
        guard !ended else { return }
        ended = true
        nextLook?.cancel()
        nextAuthentication?.cancel()
        let onEnd = self.onEnd
        // Break the cycles with the owner.
        (self.onEnd, onOpen, onPush, onIdle, nextAuthentication) = (nil, nil, nil, nil, nil)
        // The owner first: whoever fails below and tries again must not be given this pipeline once more.
        onEnd?(error)
        let sent = inFlight
        inFlight = []
        var unknown = error
        unknown.outcome = .outcomeUnknown
        for waiter in sent { waiter.receive(.failed(unknown), server: server) }
        refuseQueued(error)
        // The owner goes on over another connection, whose requests these must not follow.
        if sent.isEmpty || error.code == .closed { stream?.close() } else { stream?.abort() }
        stream = nil
    }

    private func refuseQueued(_ error: RedisError) {
        let (queued, parked) = outbox.withLock { $0.close(error.asNotSent()) }
        for waiter in queued { waiter.receive(.failed(error.asNotSent()), server: server) }
        for promise in parked { promise.resolve(.failure(error.asNotSent())) }
    }

    /// The server has answered that it cannot serve now, as a primary does that became a replica. The address may lead
    /// to another server by now, so a new connection takes this one's place, and looks the address up again.
    ///
    /// Not while this one is new: a server that always answers so gets one connection in each `maximumBackoff`.
    func suspect(_ answer: String) {
        guard !ended, retirement == nil, let openedAt, openedAt.duration(to: runtime.now) >= maximumBackoff else {
            return
        }
        let message = "another server may have taken its place, because it answered: \(answer.prefix(120))"
        retire(RedisError(.disconnected, .notSent, message, server: server))
    }

    /// Takes no further commands, and ends when the last answer is there or after `grace`.
    func retire(_ error: RedisError, grace: Duration? = nil) {
        guard !ended, retirement == nil else { return }
        if let grace { _ = strand.schedule(after: grace) { [weak self] in self?.end(error) } }
        retirement = error
        let onEnd = self.onEnd
        (self.onEnd, onOpen) = (nil, nil)
        onEnd?(error)
        refuseQueued(error)
        if inFlight.isEmpty { end(error) }
    }

    /// The time to connect has passed.
    func giveUpConnecting() {
        let message = wasOpened ? "accepted the connection, but did not answer in time" : "no connection in time"
        end(RedisError(.timedOut, .notSent, message, server: server))
    }

    /// Hands what is queued to the stream. Without one, or while its peer takes nothing, that waits: ``opened(_:)`` and
    /// ``writabilityChanged()`` come back to it. So does the end of the commit barrier's wait, and of the gate's.
    func drain() {
        while !ended, let stream, stream.isWritable, barrier?.isWaiting != true {
            recycleSpare()
            let before = inFlight.count
            // The gate decides under the lock, so that no command joins a batch that has passed as tolerant.
            let (action, taken, unparked) = outbox.withLock { outbox -> (SplitGate.Action?, Bool, [Promise<Void>]) in
                // A subscriber reads no keys.
                let action = onPush == nil ? gate?.action(at: runtime.now, isTolerant: outbox.isSplitTolerant) : nil
                guard case .send = action ?? .send else { return (action, false, []) }
                return (nil, outbox.takeBatch(into: &spare, &inFlight), outbox.unparkIfRoom())
            }
            if let action { return stop(atGate: action) }
            for promise in unparked { promise.resolve(.success(())) }
            guard taken else { return }
            if before == 0 { watchdog.expects(at: runtime.now) }
            commandsWritten.add(inFlight.count - before, ordering: .relaxed)
            batchesWritten.add(1, ordering: .relaxed)
            if let commands = barrier?.begin(replies: inFlight.count, passedOver: passedOverReplicas()) {
                spare.writeBytes(commands)
            }
            stream.write(spare)
        }
    }

    /// Lets the next batch wait or refuses it. A drain follows.
    private func stop(atGate action: SplitGate.Action) {
        switch action {
        case .send: preconditionFailure("this batch may pass")
        case .hold:
            gate?.splits.wait(ObjectIdentifier(self)) { [weak self, strand] in
                strand.execute { [weak self] in self?.drain() }
            }
        case .refuse(let error):
            var refused: Deque<Waiter> = []
            guard outbox.withLock({ $0.takeBatch(into: &spare, &refused) }) else { return }
            for waiter in refused { waiter.receive(.failed(error), server: server) }
            settle(refused.count)
            // In another turn, because a sink may repeat its command at once.
            strand.execute { self.drain() }
        }
    }

    // A rare large batch must not keep its memory for ever.
    private func recycleSpare() {
        if spare.capacity > 1 << 20 { spare = ByteBuffer() } else { spare.clear() }
    }

    func opened(_ stream: any ByteStream) {
        guard !ended else { return stream.close() }
        self.stream = stream
        wasOpened = true
        openedAt = runtime.now
        watchdog.heard(at: runtime.now)
        watch()
        onOpen?()
        drain()
    }

    func received(_ bytes: ByteBuffer) {
        guard !ended else { return }
        var answered = 0
        var surplus: String?
        var suspicion: String?
        watchdog.heard(at: runtime.now)
        do throws(ReplyDecoder.Malformed) {
            try bytes.withUnsafeReadableBytes { (bytes) throws(ReplyDecoder.Malformed) in
                try decoder.feed(bytes) { cursor in
                    // A reply may end the pipeline; what follows it concerns nobody.
                    if ended {
                        return
                    } else if let onPush {
                        onPush(cursor)
                    } else if barrier?.isWaiting == true {
                        if cursor.kind == .error, suspicion == nil, RedisError.isOfAnotherServer(cursor.text) {
                            suspicion = cursor.text
                        }
                        if let release = barrier?.receive(cursor) { deliver(release) }
                    } else if let waiter = inFlight.popFirst() {
                        answered += 1
                        // Whoever hears the last answer may give the connection back: it must count as idle by then.
                        if inFlight.isEmpty {
                            settle(answered)
                            answered = 0
                        }
                        if cursor.kind == .error, suspicion == nil, RedisError.isOfAnotherServer(cursor.text) {
                            suspicion = cursor.text
                        }
                        waiter.receive(outcome(of: cursor), server: server)
                    } else if surplus == nil {
                        surplus = cursor.materialized().description
                    }
                }
            }
        } catch {
            settle(answered)
            return end(
                RedisError(.protocolViolation, .outcomeUnknown, "not a Redis reply: \(error.message)", server: server))
        }
        settle(answered)
        if let suspicion { suspect(suspicion) }
        if let retirement, inFlight.isEmpty { return end(retirement) }
        if let surplus {
            let message = "sent a reply that belongs to no command: \(surplus.prefix(120))"
            end(RedisError(.protocolViolation, .outcomeUnknown, message, server: server))
        }
        if barrier != nil { drain() }
    }

    private func deliver(_ release: CommitBarrier.Release) {
        let waiters: Deque<Waiter> = exchange(&inFlight, with: [])
        settle(waiters.count)
        for (waiter, reply) in zip(waiters, release.replies) {
            reply.withCursor { cursor in
                // An error promises nothing that could be lost, and says more than the barrier's failure.
                let failure: RedisError? = cursor.kind == .error ? nil : release.failure
                waiter.receive(failure.map { .failed($0) } ?? outcome(of: cursor), server: server)
            }
        }
    }

    /// A command that a cluster has turned away counts as not sent, so that everybody may repeat it.
    private func outcome(of reply: ReplyCursor) -> ReplyOutcome {
        guard reply.kind == .error, let partition else { return .reply(reply) }
        guard partition.isTurnedAway(reply.text) else {
            guard reply.text.hasPrefix("MOVED ") else { return .reply(reply) }
            let advice: String = "the key must begin with \(partition.keyPrefix), which configuration.key(_:) adds"
            return .failed(RedisError(.server, .answered, "\(reply.text): \(advice)", server: server))
        }
        gate?.splits.turnedAway(partition.slot, at: runtime.now)
        onTurnedAway?()
        let message: String = "the partition is moving or failing over (\(reply.text))"
        return .failed(RedisError(.unreachable, .notSent, message, server: server))
    }

    func writabilityChanged() { drain() }

    func closed(_ reason: String?) {
        let message = reason ?? (wasOpened ? "the server closed the connection" : "cannot connect")
        end(RedisError(wasOpened ? .disconnected : .unreachable, .outcomeUnknown, message, server: server))
    }

    private func settle(_ answered: Int) {
        guard answered > 0 else { return }
        let (unparked, idle) = outbox.withLock { ($0.settle(answered), $0.outstanding == 0) }
        for promise in unparked { promise.resolve(.success(())) }
        if idle { onIdle?() }
    }

    private func watch() {
        let pause: Duration
        if let stream {
            watchdog.sent(parts: stream.partsTaken, moreWait: !stream.isWritable, at: runtime.now)
        }
        switch watchdog.look(at: runtime.now, answerDue: !inFlight.isEmpty) {
        case .lookAgain(let after): pause = after
        case .ask(let after):
            // An answer, whatever it says, proves life. In push mode it comes as a push.
            _ = append(Self.ping, onPush == nil ? .nobody : nil, isSplitTolerant: true)
            pause = after
        case .dead(let silence):
            let message = "no answer for \(silence)"
            return end(RedisError(.timedOut, .outcomeUnknown, message, server: server))
        }
        nextLook = strand.schedule(after: pause) { [weak self] in
            guard let self, !self.ended else { return }
            self.watch()
        }
    }

    private static let ping = RESPEncoder.encode("PING", [])
}
