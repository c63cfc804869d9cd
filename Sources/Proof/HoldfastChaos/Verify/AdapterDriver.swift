import HoldfastHistory
import HoldfastRuntime

/// The run's side of another library's counters: an adapter of its own, without faults, reads them.
actor AdapterDriver: WorkloadDriver {
    private let adapter: String
    private let counters: [String]
    private let nodes: [String]
    private let store: String
    private let log: String
    private let history: HistoryWriter
    private let runtime: any Runtime
    /// Nil while it is asked.
    private var process: AdapterProcess?
    private var latest = WorkloadProgress()

    init(
        _ adapter: String, _ workload: Workload, nodes: [String], store: String, log: String, history: HistoryWriter,
        runtime: any Runtime
    ) {
        self.adapter = adapter
        counters = (1...workload.keys).map { workload.registerPrefix + RegisterWork.counter($0) }
        self.nodes = nodes
        self.store = store
        self.log = log
        self.history = history
        self.runtime = runtime
    }

    func prepare() async throws {
        process = try await AdapterProcess.opened(adapter, nodes: nodes, store: store, log: log, runtime: runtime)
            .process
    }

    /// The clients ask by themselves.
    nonisolated func produce(until deadline: Instant) async throws { try await runtime.sleep(until: deadline) }

    nonisolated func isDone() async throws -> Bool { true }

    func testify() async throws {
        for counter in counters {
            history.note(.witness, HistoryFunction.final, [.text(counter), .number(try await value(of: counter))])
        }
    }

    func progress() async throws -> WorkloadProgress {
        // Somebody else is asking already.
        if process == nil { return latest }
        var progress = WorkloadProgress()
        for counter in counters { progress.applied += Int(try await value(of: counter)) }
        progress.asked = progress.applied
        latest = progress
        return progress
    }

    private func value(of counter: String) async throws -> Int64 {
        var request = AdapterRequest(.read)
        request.register = counter
        return try await ask(request).value ?? 0
    }

    /// What was asked is answered, also when the caller is cancelled: the answer must not be taken for the next one's.
    private func ask(_ request: AdapterRequest) async throws -> AdapterReply.Answer {
        guard let idle = process.take() else { throw ChaosError("the run's own adapter is asked two things at once") }
        defer { process = idle }
        return try await runtime.shielded { try await idle.ask(request) }
    }

    /// Leaves no register behind.
    func close() async {
        guard let asked = process.take() else { return }
        let counters = counters
        // Also when the run was interrupted.
        try? await runtime.shielded {
            for counter in counters {
                var request = AdapterRequest(.forget)
                request.register = counter
                _ = try? await asked.ask(request)
            }
            await asked.stop()
        }
    }
}
