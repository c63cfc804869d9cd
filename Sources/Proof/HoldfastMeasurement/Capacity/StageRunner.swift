import HoldfastRuntime
import Synchronization

/// Offers a load at a fixed rate, waits for the end of its operations, and removes them.
struct StageRunner {
    /// So many operations are read or removed at once.
    private static let batch: Int = 256

    let load: any OpenLoad
    let runtime: any Runtime
    /// The number of operations of all stages so far.
    private(set) var offered: Int = 0
    /// Whether each operation has been seen to enqueue further jobs. The first stage in which none appears ends that.
    private var handsOn: Bool
    /// How long those went on after the last operation of the last stage.
    private(set) var followUps: Duration = .zero
    /// The operations that are still in the store.
    private var leftovers: [Int] = []

    init(_ load: any OpenLoad, runtime: any Runtime) {
        self.load = load
        self.runtime = runtime
        handsOn = (load as? any QueuedLoad)?.shared?.followsJobs ?? false
    }

    var shared: SharedStore? { (load as? any QueuedLoad)?.shared }

    /// A sentence about the operations that stay in the store; nil if there are none.
    var note: String? {
        guard let queued = load as? any QueuedLoad, let first = leftovers.min() else { return nil }
        return "The store keeps \(leftovers.count) of the \(load.traits.kind.rawValue) whose ids begin with "
            + "\(queued.idPrefix), such as \(queued.idPrefix)\(first), which had not ended or could not be removed"
    }

    /// - Parameters:
    ///   - patience: How long the operations may take after the last one was due.
    ///   - metering: Runs its argument, which lasts while the servers have the load.
    /// - Throws: ``CapacityError`` if an operation does not end, errors of the store, `CancellationError`.
    mutating func run<Use>(
        rate: Double, for span: Duration, patience: Duration, metering: (() async throws -> Void) async throws -> Use
    ) async throws -> (operations: [TimedOperation], use: Use) {
        let log = Log(callers: load.traits.callers)
        let result: Result<([TimedOperation], Use), any Error>
        do {
            let deadline = runtime.now.advanced(by: span + patience)
            let before = handsOn ? try await shared?.jobs() : nil
            var idleSince: Instant?
            let use = try await metering { [self] in
                try await offer(Pacing(rate: rate, callers: 1, from: runtime.now, for: span), for: span, log)
                // Reading all of them now would slow those that are still at work.
                try await collect(Array(log.pending.suffix(1)), until: deadline, log)
                if let before { idleSince = try await waitForFollowUps(since: before, own: log.count, until: deadline) }
            }
            try await collect(log.pending, until: deadline, log)
            handsOn = idleSince != nil
            followUps = max(.zero, idleSince.flatMap { log.end?.duration(to: $0) } ?? .zero)
            result = .success((log.operations, use))
        } catch { result = .failure(error) }
        let numbers = offered..<offered + log.operations.count
        offered = numbers.upperBound
        if let queued = load as? any QueuedLoad {
            leftovers += try await runtime.shielded { [runtime] in await Self.remove(numbers, of: queued, runtime) }
        }
        return try result.get()
    }

    /// Waits until the workers have no more jobs than before the stage.
    /// - Parameter own: The number of the stage's operations.
    /// - Returns: When they came to that, or the deadline; nil if no other job has appeared.
    private func waitForFollowUps(since before: SharedStore.Jobs, own: Int, until deadline: Instant) async throws
        -> Instant?
    {
        var hasSeenOthers = false
        while let jobs = try await shared?.jobs() {
            let isIdle = jobs.open <= before.open
            // Ended jobs may expire or leave no record, so those that are open count too.
            hasSeenOthers = hasSeenOthers || !isIdle || jobs.ended > before.ended + own
            if isIdle || runtime.now >= deadline { break }
            try await runtime.sleep(for: .milliseconds(10))
        }
        return hasSeenOthers ? runtime.now : nil
    }

    /// A load that has fallen behind by its whole span omits the operations that remain.
    private func offer(_ pacing: Pacing, for span: Duration, _ log: Log) async throws {
        let (load, runtime, first) = (load, runtime, offered)
        try await withThrowingDiscardingTaskGroup { group in
            for index in 0..<pacing.total {
                guard let due = pacing.due(0, turn: index) else { break }
                if runtime.now < due { try await runtime.sleep(until: due) }
                let caller = try await log.takeCaller()
                let now = runtime.now
                log.append(TimedOperation(due: due, submitted: now, outcome: nil))
                guard due.duration(to: now) < span else {
                    log.finish(index, caller, .omitted, at: now)
                    continue
                }
                group.addTask {
                    do {
                        log.finish(index, caller, try await load.begin(first + index, as: caller), at: runtime.now)
                    } catch {
                        try Task.checkCancellation()
                        log.finish(index, caller, .failed(reason: "\(error)"), at: runtime.now)
                    }
                }
            }
        }
    }

    private func collect(_ indices: [Int], until deadline: Instant, _ log: Log) async throws {
        guard let queued = load as? any QueuedLoad else { return }
        let (first, operations) = (offered, log.operations)
        var pending = indices[...]
        while !pending.isEmpty {
            let some = Array(pending.prefix(Self.batch))
            let outcomes = try await some.concurrentMap {
                try await queued.outcome(of: first + $0, accepted: operations[$0].submitted)
            }
            for (index, outcome) in zip(some, outcomes) { log.set(index, outcome) }
            let open = zip(some, outcomes).filter { $1 == nil }.map(\.0)
            pending = pending.dropFirst(some.count)
            guard let oldest = open.first else { continue }
            guard runtime.now < deadline else { throw CapacityError.neverEnded(queued.idPrefix + "\(first + oldest)") }
            pending = (open + pending)[...]
            try await runtime.sleep(for: .milliseconds(20))
        }
    }

    /// Removes the newest first, because after an interruption those are still waiting for a worker.
    /// - Returns: The operations that stay, because they were still at work after a second, or the store has failed.
    private static func remove(_ numbers: Range<Int>, of load: any QueuedLoad, _ runtime: any Runtime) async -> [Int] {
        var left = Array(numbers.reversed())
        for pass in 0..<10 where !left.isEmpty {
            if pass > 0 { try? await runtime.sleep(for: .milliseconds(100)) }
            var staying: [Int] = []
            for start in stride(from: 0, to: left.count, by: batch) {
                let some = Array(left[start...].prefix(batch))
                guard let areGone = try? await some.concurrentMap({ try await load.remove($0) }) else {
                    return staying + left[start...]
                }
                staying += zip(some, areGone).filter { !$1 }.map(\.0)
            }
            left = staying
        }
        return left
    }

    /// The operations of a stage, and the callers that are free.
    private final class Log: Sendable {
        private let entries: Mutex<[TimedOperation]> = Mutex([])
        /// A stack, so that a light load uses only the first lock names.
        private let free: Mutex<[Int]>
        private let freed: WakeUp = WakeUp()

        init(callers: Int) { free = Mutex((0..<callers).reversed()) }

        var operations: [TimedOperation] { entries.withLock { $0 } }
        var count: Int { entries.withLock { $0.count } }
        /// When the last one has ended.
        var end: Instant? {
            operations.compactMap { operation -> Instant? in
                if case .done(_, let ended, _)? = operation.outcome { ended } else { nil }
            }.max()
        }
        var pending: [Int] { entries.withLock { all in all.indices.filter { all[$0].outcome == nil } } }

        func takeCaller() async throws -> Int {
            while true {
                try Task.checkCancellation()
                if let caller = free.withLock({ $0.popLast() }) { return caller }
                await freed.wait()
            }
        }

        func append(_ operation: TimedOperation) { entries.withLock { $0.append(operation) } }

        func set(_ index: Int, _ outcome: OperationOutcome?) { entries.withLock { $0[index].outcome = outcome } }

        func finish(_ index: Int, _ caller: Int, _ outcome: OperationOutcome?, at now: Instant) {
            entries.withLock { entries in
                entries[index].outcome = outcome
                if case .done? = outcome { return }
                entries[index].submitted = now
            }
            free.withLock { $0.append(caller) }
            freed.signal()
        }
    }
}
