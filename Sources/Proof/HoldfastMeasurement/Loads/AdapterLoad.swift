import Foundation
import HoldfastChaos
package import HoldfastRuntime

/// Runs a ``LockLoad`` with another lock library. Each client has an adapter process of its own.
package struct AdapterLoad: Sendable {
    package struct Outcome: Sendable {
        package var figures: LockFigures
        /// The name and version that the adapter gave.
        package var library: String
        /// The median time of a request that reaches no server; nil if the adapter has no such request.
        package var cost: Duration?
    }

    /// An adapter makes one attempt at a time, so a client that was refused asks again after at most this time.
    private static let longestPause: Duration = .milliseconds(5)

    private let command: String
    private let nodes: [String]
    private let store: String
    private let runtime: any Runtime = LiveRuntime()

    /// - Parameter command: The adapter's command line, as a shell reads it.
    package init(_ command: String, nodes: [String], store: String) {
        self.command = command
        self.nodes = nodes
        self.store = store
    }

    /// - Parameter ready: Called when all adapters are warm. It returns the time at which the clients start.
    /// - Throws: ``ChaosError`` with the end of the adapters' log, `CancellationError`.
    package func run(_ load: LockLoad, ready: @Sendable () async throws -> Instant) async throws -> Outcome {
        let log: String = FileManager.default.temporaryDirectory.path + "/holdfast-" + runtime.randomHex(bytes: 8)
        defer { try? FileManager.default.removeItem(atPath: log) }
        var clients: [Client] = []
        let result: Result<Outcome, any Error>
        do {
            for _ in 0..<load.clients {
                clients.append(Client(try await AdapterProcess.start(command, log: log, runtime: runtime)))
            }
            result = .success(try await measure(load, with: clients, ready: ready))
        } catch {
            result = .failure(Task.isCancelled ? CancellationError() : ChaosError("\(error)").quoting(log: log))
        }
        await withDiscardingTaskGroup { group in
            for client in clients { group.addTask { await client.stop() } }
        }
        return try result.get()
    }

    private func measure(
        _ load: LockLoad, with clients: [Client], ready: @Sendable () async throws -> Instant
    ) async throws -> Outcome {
        var library: String = ""
        for (number, client) in clients.enumerated() {
            library = try await client.open(nodes: nodes, store: store)
            _ = try await cycle(client, number, load)
        }
        let figures: LockFigures = try await load.drive(from: try await ready(), runtime: runtime) { number in
            try await cycle(clients[number], number, load)
        }
        return Outcome(figures: figures, library: library, cost: await cost(of: clients[0]))
    }

    private func cycle(_ client: Client, _ number: Int, _ load: LockLoad) async throws -> LockLoad.Tenure {
        var request: AdapterRequest = AdapterRequest(.acquire)
        (request.lock, request.ttl) = (Verification.lockPrefix + load.name(of: number), load.ttl.milliseconds)
        request.lease = try await acquire(request, client, until: runtime.now.advanced(by: load.patience)).lease
        let tenure: LockLoad.Tenure = try await load.keepLock(runtime)
        (request.op, request.ttl) = (.release, nil)
        do { _ = try await client.ask(request) } catch let failure as AdapterReply.Failure {
            // Otherwise the lease has ended, or will end by itself, which the next acquisition has to wait for.
            if failure.kind == .invalid { throw ChaosError("the adapter cannot release a lock (\(failure))") }
        }
        return tenure
    }

    private func acquire(
        _ request: AdapterRequest, _ client: Client, until deadline: Instant
    ) async throws -> AdapterReply.Answer {
        while true {
            do { return try await client.ask(request) } catch let failure as AdapterReply.Failure {
                guard failure.kind == .held || failure.kind == .unavailable, runtime.now < deadline else {
                    throw ChaosError("the adapter cannot acquire a lock (\(failure))")
                }
                try await runtime.sleep(for: runtime.jitter(upTo: Self.longestPause))
            }
        }
    }

    /// Releases a lease that does not exist. An adapter that answers `invalid` has done nothing for it.
    private func cost(of client: Client) async -> Duration? {
        var request: AdapterRequest = AdapterRequest(.release)
        (request.lock, request.lease) = (Verification.lockPrefix + "bench/none", "none")
        var times: Latencies = Latencies()
        for _ in 0..<200 {
            let began: Instant = runtime.now
            do {
                _ = try await client.ask(request)
                return nil
            } catch {
                guard (error as? AdapterReply.Failure)?.kind == .invalid else { return nil }
                times.record(began.duration(to: runtime.now))
            }
        }
        return times.percentile(50)
    }

    /// An adapter that one task at a time uses.
    private actor Client {
        private var process: AdapterProcess

        init(_ process: AdapterProcess) { self.process = process }

        /// - Returns: The library's name.
        func open(nodes: [String], store: String) async throws -> String {
            var asked: AdapterProcess = process
            defer { process = asked }
            return try await asked.open(nodes: nodes, store: store).library ?? ""
        }

        func ask(_ request: AdapterRequest) async throws -> AdapterReply.Answer {
            var asked: AdapterProcess = process
            defer { process = asked }
            // A paused majority may make a library wait much longer than `verify` allows.
            return try await asked.ask(request, within: .seconds(60))
        }

        func stop() async { await process.stop() }
    }
}
