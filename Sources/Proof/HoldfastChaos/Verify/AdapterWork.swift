import HoldfastHistory
import HoldfastProcess
import HoldfastRuntime

/// Reads a counter, adds one and writes it back under another library's lock, as ``RegisterWork`` does under ours.
struct AdapterWork {
    private let process: AdapterProcess
    private let name: String
    private let library: LockLibrary
    private let settings: WorkerSettings
    private let orders: ChaosOrders
    private let history: HistoryWriter
    private let runtime: any Runtime

    init(
        _ name: String, _ library: LockLibrary, _ settings: WorkerSettings, _ process: AdapterProcess,
        _ orders: ChaosOrders, _ history: HistoryWriter, _ runtime: any Runtime
    ) {
        self.name = name
        self.library = library
        self.settings = settings
        self.process = process
        self.orders = orders
        self.history = history
        self.runtime = runtime
    }

    private struct Tenure {
        var lock: String
        /// The fencing token; of a library that issues none the moment of the grant, which names the tenure.
        var number: Int64
        var token: Int64?
        var lease: String?
    }

    /// Takes the lock of a counter, adds one, and gives the lock back.
    /// - Returns: False when the lock was not granted or something else was refused.
    /// - Throws: ``AdapterProcess/Broken``.
    func increment() async throws -> Bool {
        let counter = RegisterWork.counter(Int(runtime.randomBits() % UInt64(settings.keys)) + 1)
        let tenure: Tenure
        do { tenure = try await acquire(settings.lockPrefix + counter) } catch is AdapterReply.Failure {
            try? await runtime.sleep(for: .milliseconds(10) + runtime.jitter(upTo: .milliseconds(60)))
            return false
        }
        var isDone = true
        do { try await increment(settings.registerPrefix + counter, under: tenure) } catch is AdapterReply.Failure {
            isDone = false
        }
        try await release(tenure)
        return isDone
    }

    // MARK: - Locks

    private func acquire(_ lock: String) async throws -> Tenure {
        let operation = history.begin(HistoryFunction.acquire, [.text(lock), .null])
        let began = runtime.now
        do {
            var request = AdapterRequest(.acquire)
            (request.lock, request.ttl) = (lock, settings.lockTTL)
            let answer = try await process.ask(request)
            let tenure = Tenure(
                lock: lock, number: answer.token ?? runtime.now.nanoseconds, token: answer.token, lease: answer.lease)
            let until: Instant = try library.end(
                of: answer, ttl: .milliseconds(settings.lockTTL), asked: began, now: runtime.now, needsToken: true)
            history.end(operation, .ok, [.text(lock), .number(tenure.number)], until: until)
            return tenure
        } catch {
            // A client that got no answer does not believe that it holds the lock.
            history.end(operation, .fail, error: "\(error)")
            throw error
        }
    }

    private func release(_ tenure: Tenure) async throws {
        let value: HistoryValue = [.text(tenure.lock), .number(tenure.number)]
        let operation = history.begin(HistoryFunction.release, value)
        do {
            var request = AdapterRequest(.release)
            (request.lock, request.lease) = (tenure.lock, tenure.lease)
            _ = try await process.ask(request)
            history.end(operation, .ok)
        } catch let failure as AdapterReply.Failure {
            // The tenure has ended with the question, whatever the answer is.
            history.end(operation, .fail, error: "\(failure)")
        } catch {
            history.end(operation, .info, error: "\(error)")
            throw error
        }
    }

    // MARK: - One increment

    private func increment(_ register: String, under tenure: Tenure) async throws {
        func ask(_ operation: AdapterRequest.Operation, _ value: Int64? = nil) async throws -> Int64? {
            var request = AdapterRequest(operation)
            (request.register, request.value, request.token) = (register, value, tenure.token)
            return try await process.ask(request).value
        }
        let counter = RecordedCounter(
            name: register, token: tenure.token, history: history, load: { try await ask(.read) },
            store: { _ = try await ask(.write, $0) },
            refusal: { [.stale, .invalid].contains(($0 as? AdapterReply.Failure)?.kind) ? "\($0)" : nil })
        try await counter.increment(reach: reach)
    }

    /// Obeys an order for this point. The library's process stands still first, so that no thread of it renews a lease
    /// behind the back of a client that is paused.
    private func reach(_ point: String) {
        guard orders.isPending(for: name, at: point) else { return }
        process.process.killGroup(.stop)
        orders.obey(as: name, at: point)
        process.process.killGroup(.resume)
    }
}
