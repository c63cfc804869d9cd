import HoldfastJobs
package import HoldfastRedis
package import HoldfastRuntime
import Synchronization

/// The hold of a process on a run that it executes itself, without a worker.
///
/// The store creates the run's job as one that this process has taken. So the journal checks this owner like any other,
/// and if the process dies, the workers get the job when its lease has ended.
package final class Attachment: Sendable {
    package enum Refusal: Error, Sendable, Hashable {
        /// The run has ended, or does not exist.
        case over
        /// Another run of its thread is active.
        case pending
        /// The store has just come back, and the run's process may be about to renew its lease.
        case tooEarly
        /// This worker executes the run, and its lease ends after this time.
        case busy(String, Duration)
    }

    package let run: String
    package let store: RunStore
    /// A new run as the store has created it, which saves reading it.
    package let opening: (record: RunRecord, entries: [RunEntry])?
    private let queue: String
    private let job: String
    private let execution: String
    private let leaseEnd: Mutex<Instant>
    /// The write that lets the run wait or end also deletes its job. That is no loss, and the code must still unwind.
    private let isLeaving: Mutex<Bool> = Mutex(false)

    /// - Parameters:
    ///   - reply: The reply `taken` of a script.
    ///   - sent: A time before the script was sent.
    init(_ reply: [RedisReply], run: String, execution: String, sent: Instant, in store: RunStore) throws(RunError) {
        guard reply.count >= 3, let queue = reply[1].text, let job = reply[2].text else {
            throw .damaged("the store gave an unknown reply")
        }
        if reply.count == 6, var record = RunRecord(run: run, reply[3]) {
            record.token = reply[5].text.flatMap { Int64($0) }
            opening = (record, [try RunEntry(reply[4], of: run, store.cipher)])
        } else {
            opening = nil
        }
        (self.run, self.store, self.queue, self.job, self.execution) = (run, store, queue, job, execution)
        leaseEnd = Mutex(sent.advanced(by: AgentRuns.attachedLease))
    }

    package var activation: RunJournal.Activation {
        var activation = RunJournal.Activation(queue: queue, job: job, execution: execution) {
            self.leaseEnd.withLock { $0 }
        }
        activation.setLeaving = { value in self.isLeaving.withLock { $0 = value } }
        return activation
    }

    /// Renews the lease while `body` runs, and cancels that when the lease is lost.
    package func hold(_ body: @escaping @Sendable () async throws -> RunExit) async throws -> RunExit {
        try await withThrowingTaskGroup(of: RunExit?.self) { group in
            group.addTask { try await body() }
            group.addTask {
                await self.renewLease()
                return nil
            }
            defer { group.cancelAll() }
            while let next = try await group.next() {
                if let next { return next }
                group.cancelAll()
            }
            preconditionFailure("the body returns or throws")
        }
    }

    /// Gives the run to the workers, if this process still has it. If that fails, the end of the lease does the same.
    package func handBack() async {
        _ = try? await store.client.runtime.shielded { [self] in
            try await store.call(OwnerScripts.handBack, [RedisArgument(run)] + activation.arguments)
        }
    }

    /// Returns when the lease is lost, or the task is cancelled.
    private func renewLease() async {
        let (runtime, lease): (any Runtime, Duration) = (store.client.runtime, AgentRuns.attachedLease)
        let taken: WallTime = runtime.wallTime
        var answered: Instant = leaseEnd.withLock { $0 }.advanced(by: .zero - lease)
        var due: Instant = answered.advanced(by: lease / 3)
        while (try? await runtime.sleep(until: due)) != nil {
            let sent: Instant = runtime.now
            // A failover may outlast the lease. The journal refuses this process if another one has the run by then.
            let last: Instant = answered.advanced(by: lease + store.client.failoverTimeout)
            guard sent < last else { return }
            switch await runtime.race(until: last, { await self.renewal(taken) }).value {
            case 0: guard isLeaving.withLock({ $0 }) else { return }
            case 1: leaseEnd.withLock { $0 = sent.advanced(by: lease) }
            default:
                due = min(last, runtime.now.advanced(by: lease / 10))
                continue
            }
            (answered, due) = (sent, sent.advanced(by: lease / 3))
        }
    }

    /// - Returns: the verdict of `JobScripts.renew`; nil if the store has not answered.
    private func renewal(_ taken: WallTime) async -> Int64? {
        let terms = JobScripts.Renew.arguments {
            switch $0 {
            case .worker: RedisArgument(execution)
            case .lease: RedisArgument(AgentRuns.attachedLease.milliseconds)
            case .margin: RedisArgument(WorkerConfiguration.margin)
            }
        }
        return try? await store.call(JobScripts.renew, terms + activation.arguments + [RedisArgument(taken.seconds)])
            .array?.last?.integer
    }
}

extension RunStore {
    /// Runs a script that takes runs whose lease has ended.
    /// - Returns: nil during the `pause` after an outage, in which their owners can renew the leases.
    package func takeOver(
        _ script: RedisScript, _ arguments: [RedisArgument], afterOutage pause: Duration
    ) async throws(RunError) -> RedisReply? {
        do {
            try await StoreFormat(client, keys).migrate()
            return try await client.run(script, arguments: [RedisArgument(keys.prefix)] + arguments, afterOutage: pause)
        } catch { throw .store(error) }
    }

    /// Takes a run for this process.
    package func attach(
        _ run: String, as execution: String, isRunning: Bool = false
    ) async throws(RunError) -> Result<Attachment, Attachment.Refusal> {
        let sent: Instant = client.runtime.now
        let answer: RedisReply? = try await takeOver(
            OwnerScripts.attach, [RedisArgument(run), RedisArgument(execution)],
            afterOutage: isRunning ? AgentRuns.attachedLease : .zero)
        guard let reply = answer.map({ $0.array ?? [] }) else { return .failure(.tooEarly) }
        switch reply.first?.text {
        case "taken": return .success(try Attachment(reply, run: run, execution: execution, sent: sent, in: self))
        case "none", "over": return .failure(.over)
        case "pending": return .failure(.pending)
        case "busy" where reply.count == 3:
            return .failure(.busy(reply[1].text ?? "", .milliseconds(reply[2].integer ?? 0)))
        default: throw .damaged("the store gave an unknown reply")
        }
    }
}

extension AgentRuns {
    /// The lease of a run that a process executes itself. It is short, so that another process can continue soon when
    /// this one is killed.
    package static let attachedLease: Duration = .seconds(5)

    /// A run that this process is about to execute.
    package struct Begun: Sendable {
        package var id: String
        package let isNew: Bool
        package let execution: String
        /// Set if the start has taken the run.
        package var attachment: Attachment?
        /// The request's delay and deadline together.
        package var timeLimit: Duration?
        /// How long it waits for its thread while the active run has no process. Nil waits without end.
        package var patience: Duration?
        /// How long it waits while another process executes the run. Nil waits without end.
        package var busyPatience: Duration? = .zero
        /// Whether an interrupted run waits until somebody resumes it. Otherwise the workers get it.
        package var pauses: Bool = true
        /// Whether the execution of a workflow stays in memory while this process waits for the run.
        package var keeps: Bool = true
        /// Once this is true, the running calls finish, and then the run is interrupted.
        package var isStopping: @Sendable () -> Bool = { false }
        /// Called when the run begins to wait. The task is cancelled when this process executes the run again.
        package var whileWaiting: @Sendable () -> OwnedTask? = { nil }
        /// Called if this process ends the run.
        package var ended: @Sendable (RunEnd) -> Void = { _ in }

        package init(id: String, isNew: Bool, execution: String) {
            self.id = id
            self.isNew = isNew
            self.execution = execution
        }
    }
}

extension RunStore {
    /// Says whether a process or a worker takes care of a run that has not ended.
    package struct Attendance: Sendable {
        package let isCancelled: Bool
        /// Whether a process holds its lease.
        package let isExecuted: Bool
        /// Whether it is ready to go on, but no process executes it and no worker knows its name.
        package let isUnattended: Bool
    }

    /// - Returns: nil if the run has ended, or does not exist.
    package func attendance(of run: String) async throws(RunError) -> Attendance? {
        let reply: RedisReply = try await call(OwnerScripts.attendance, [RedisArgument(run)])
        let flags: [Bool] = (reply.array ?? []).map { $0.integer == 1 }
        return flags.count == 3 ? Attendance(isCancelled: flags[0], isExecuted: flags[1], isUnattended: flags[2]) : nil
    }
}
