import HoldfastHistory
import HoldfastRuntime

/// A client process of `holdfast verify --adapter`. It increments counters under another library's lock, writes the
/// history, and executes orders at named points. The library runs in a child process, which is stopped and killed
/// together with the client.
package struct AdapterClient: Sendable {
    /// The environment variable with the adapter's command line.
    package static let adapterVariable = AdapterProcess.variable

    /// An adapter that breaks more often than this in a row is no lock that can be judged.
    private static let patience = 5

    private let name: String
    private let number: Int
    private let directory: String
    private let nodes: [String]
    private let adapter: String

    /// - Parameters:
    ///   - number: A different number for each client of a run.
    ///   - directory: The directory of the run.
    ///   - nodes: The URLs under which this client reaches the lock nodes.
    ///   - adapter: The command line of the adapter.
    package init(name: String, number: Int, directory: String, nodes: [String], adapter: String) {
        self.name = name
        self.number = number
        self.directory = directory
        self.nodes = nodes
        self.adapter = adapter
    }

    /// Increments counters until the calling task is cancelled.
    /// - Throws: ``ChaosError`` when the adapter fails repeatedly.
    package func run() async throws {
        let settings = try WorkerSettings.load(from: directory)
        let runtime = LiveRuntime()
        // The run begins its faults when this file exists, so it is created only when the adapter is ready.
        var writer: HistoryWriter?
        let orders = ChaosOrders(directory: "\(directory)/orders")
        var broken = 0
        while !Task.isCancelled {
            do {
                let process = try await AdapterProcess.start(
                    adapter, log: "\(directory)/logs/\(name).log", runtime: runtime)
                try await withCleanUp(process.stop) {
                    let opened = try await process.open(nodes: nodes, store: settings.store)
                    let history: HistoryWriter =
                        try writer
                        ?? HistoryWriter(
                            path: "\(directory)/history/\(name).jsonl", client: name, number: number, runtime: runtime)
                    writer = history
                    let work = AdapterWork(name, LockLibrary(opened), settings, process, orders, history, runtime)
                    while !Task.isCancelled {
                        // What has begun is ended: an adapter that is asked two things at once cannot be understood.
                        if try await runtime.shielded({ try await work.increment() }) { broken = 0 }
                        try? await runtime.sleep(for: .milliseconds(settings.pause))
                    }
                }
            } catch {
                if Task.isCancelled { return }
                broken += 1
                if broken > Self.patience { throw ChaosError("\(error), \(broken) times in a row") }
                try? await runtime.sleep(for: runtime.jitter(upTo: .milliseconds(200)))
            }
        }
    }
}
