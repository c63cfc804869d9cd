import HoldfastJobs
package import HoldfastRedis
package import HoldfastRuntime
import Synchronization

/// Jobs that arrive at a fixed rate while workers run them: an open loop, in which a stall of the store shows.
package struct JobStream: Sendable {
    package struct Figures: Sendable {
        /// The number of jobs that were due.
        package var due: Int
        /// The number of jobs that ran, each counted once.
        package var ran: Int = 0
        /// The number of runs of jobs that had run before.
        package var repeated: Int = 0
        package var elapsed: Duration = .zero
        /// The time from the moment a job was due to be enqueued to the first step of its handler.
        package var pickup: Latencies = Latencies()
        package var timeline: TimeSeries
        var outages: OutageLog
        let span: Duration
    }

    /// Whether a producer that has fallen behind by the whole span leaves its remaining jobs out.
    var dropsBacklog = true
    private let load: JobLoad
    private let rate: Int
    private let span: Duration

    private static let function: String = "bench.stream"
    /// The wait for the next job that the store has accepted. A job whose worker lost the store needs a lease's time.
    private static let patience: Duration = .seconds(40)

    /// - Parameters:
    ///   - load: Its workers, concurrency, payload and results are used.
    ///   - rate: Jobs per second.
    package init(_ load: JobLoad, rate: Int, for span: Duration) {
        self.load = load
        self.rate = rate
        self.span = span
    }

    /// Runs the load, and removes its keys before and after.
    ///
    /// - Parameters:
    ///   - connect: Creates a client that knows `JobScripts.all`. The load closes it.
    ///   - ready: Called when all are connected. It returns the time at which the first job is due.
    /// - Throws: `JobsError`, `RedisError`, ``JobLoadError`` if an accepted job never ran, `CancellationError`.
    package func run(
        connect: @Sendable () throws -> RedisClient, ready: @Sendable () async throws -> Instant
    ) async throws -> Figures {
        let clients: [RedisClient] = try (0...load.workers).map { _ in try connect() }
        return try await JobLoad.withOwnKeys(clients) {
            try await measure(clients[0], workers: clients.dropFirst(), from: try await ready())
        }
    }

    private struct Call: Decodable {
        var number: Int
        var due: Int64
        var text: String
    }

    private func measure(
        _ client: RedisClient, workers: ArraySlice<RedisClient>, from start: Instant
    ) async throws -> Figures {
        let runtime: any Runtime = client.runtime
        let queue: Queue = Queue(try QueueName("bench"), client: client, keys: JobLoad.keys)
        let pacing: Pacing = Pacing(rate: Double(rate), callers: JobLoad.producers, from: start, for: span)
        let tally: Tally = Tally(
            Figures(
                due: pacing.total, timeline: TimeSeries(from: start, for: span), outages: OutageLog(for: span),
                span: span))
        var handlers: HandlerRegistry = HandlerRegistry()
        handlers.register(Self.function) { (call: Call, context: JobContext) in
            tally.ran(call.number, due: Instant(nanoseconds: call.due), at: context.runtime.now)
        }
        let crew: [Worker] = try workers.map { try load.worker(queue.name, $0, handlers) { _ in } }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            for worker in crew { group.addTask { try await worker.run() } }
            defer { for worker in crew { worker.shutdown() } }
            try await withThrowingDiscardingTaskGroup { producers in
                for producer in 0..<JobLoad.producers {
                    producers.addTask {
                        try await produce(as: producer, pacing, until: start.advanced(by: span * 2), queue, tally)
                    }
                }
            }
            try await waitForAcceptedJobs(tally, runtime)
            var figures: Figures = tally.state.withLock { $0.figures }
            figures.elapsed = max(span, start.duration(to: runtime.now))
            return figures
        }
    }

    /// Enqueues all of a producer's jobs that are due in one call. Jobs that the store did not accept are not sent
    /// again, because they might then run twice without any fault of the queue.
    private func produce(
        as producer: Int, _ pacing: Pacing, until end: Instant, _ queue: Queue, _ tally: Tally
    ) async throws {
        let runtime: any Runtime = queue.client.runtime
        let text: String = String(repeating: "x", count: load.payload)
        var turn: Int = 0
        while let first = pacing.due(producer, turn: turn) {
            try await runtime.sleep(until: first)
            let now: Instant = max(first, runtime.now)
            var (numbers, jobs): ([Int], [NewJob]) = ([], [])
            while jobs.count < JobLoad.bulk, let due = pacing.due(producer, turn: turn), due <= now {
                let number: Int = pacing.number(producer, turn: turn)
                numbers.append(number)
                jobs.append(try NewJob(Self.function, number, due.nanoseconds, text, options: load.options))
                turn += 1
            }
            do {
                try await queue.enqueue(jobs)
                tally.accepted(numbers)
            } catch {
                try Task.checkCancellation()
                guard error.redis != nil else { throw error }
                let end = runtime.now
                tally.state.withLock { $0.figures.outages.record(from: first, to: end, succeeded: false) }
            }
            if dropsBacklog, runtime.now >= end { return }
        }
    }

    private func waitForAcceptedJobs(_ tally: Tally, _ runtime: any Runtime) async throws {
        var (waiting, deadline): (Int, Instant) = (.max, runtime.now)
        while true {
            let (left, ran): (Int, Int) = tally.state.withLock { ($0.waiting, $0.figures.ran) }
            if left == 0 { return }
            if left < waiting { (waiting, deadline) = (left, runtime.now.advanced(by: Self.patience)) }
            guard runtime.now < deadline else { throw JobLoadError(expected: ran + left, finished: ran) }
            try await runtime.sleep(for: .milliseconds(5))
        }
    }

    /// The state of each job. A job can run before its producer learns that the store accepted it.
    private final class Tally: Sendable {
        enum Stage: UInt8 { case due, accepted, ran }

        struct State {
            var figures: Figures
            var stages: [Stage]
            /// The number of jobs that were accepted and have not run.
            var waiting: Int = 0
        }

        let state: Mutex<State>

        init(_ figures: Figures) {
            state = Mutex(State(figures: figures, stages: Array(repeating: .due, count: figures.due)))
        }

        func accepted(_ numbers: [Int]) {
            state.withLock { state in
                for number in numbers where state.stages[number] == .due {
                    state.stages[number] = .accepted
                    state.waiting += 1
                }
            }
        }

        func ran(_ number: Int, due: Instant, at now: Instant) {
            state.withLock { state in
                guard state.stages.indices.contains(number) else { return }
                guard state.stages[number] != .ran else { return state.figures.repeated += 1 }
                if state.stages[number] == .accepted { state.waiting -= 1 }
                state.stages[number] = .ran
                state.figures.ran += 1
                state.figures.pickup.record(due.duration(to: now))
                state.figures.timeline.record(due.duration(to: now), endedAt: now)
                state.figures.outages.record(from: due, to: now)
            }
        }
    }
}
