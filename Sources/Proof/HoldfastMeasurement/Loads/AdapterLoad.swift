import Foundation
import HoldfastChaos
package import HoldfastRuntime

/// Runs a ``LockLoad`` with another lock library. Each client has an adapter process of its own.
package struct AdapterLoad: Sendable {
    package struct Outcome: Sendable {
        package var figures: LockFigures
        /// The median time of a request that reaches no server; nil if the adapter has no such request.
        package var cost: Duration?
    }

    /// The result of a first contact with a library.
    package struct Inspection: Sendable {
        /// The name and version that the adapter gave.
        package var library: String
        /// Whether the library has a blocking acquisition.
        package var waits: Bool
        /// Whether it refused a lock that another process held. A load with a name for each client cannot show that.
        package var excludes: Bool
    }

    /// If a library cannot wait by itself, a client that was refused asks again after at most this time.
    private static let longestPause: Duration = .milliseconds(5)
    /// One request lets a library wait for so long.
    private static let longestWait: Duration = .seconds(30)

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

    /// Lets one process ask for a lock that another holds.
    /// - Throws: ``ChaosError`` with the end of the adapters' log, `CancellationError`.
    package func inspect(_ load: LockLoad) async throws -> Inspection {
        try await withClients(2) { clients in
            var request: AdapterRequest = acquisition(of: 0, load)
            let (first, end): (AdapterReply.Answer, Instant?) = try await acquire(request, clients[0], load)
            var excludes: Bool = true
            do {
                let second: AdapterReply.Answer = try await clients[1].ask(request)
                excludes = end.map { $0 <= runtime.now } ?? false
                request.lease = second.lease
                try await release(request, clients[1])
            } catch is AdapterReply.Failure {
                // Any refusal has kept the second process out.
            }
            request.lease = first.lease
            try await release(request, clients[0])
            let claims: AdapterReply.Answer = clients[0].claims
            return Inspection(library: claims.library ?? "", waits: claims.waits == true, excludes: excludes)
        }
    }

    /// - Parameter ready: Called after a warm-up. It returns the time at which the clients start.
    /// - Throws: ``ChaosError`` with the end of the adapters' log, `CancellationError`.
    package func run(_ load: LockLoad, ready: @Sendable () async throws -> Instant) async throws -> Outcome {
        try await withCycle(load) { cycle, cost in
            _ = try await load.warmUp.drive(from: runtime.now, runtime: runtime, cycle)
            let figures: LockFigures = try await load.drive(from: try await ready(), runtime: runtime, cycle)
            return Outcome(figures: figures, cost: await cost())
        }
    }

    /// Starts a process for each client. `body` gets their cycle, and a function that measures ``Outcome/cost``.
    func withCycle<Value>(
        _ load: LockLoad, _ body: (@escaping LockLoad.Cycle, () async -> Duration?) async throws -> Value
    ) async throws -> Value {
        try await withClients(load.clients) { clients in
            let cycle: LockLoad.Cycle = { number in
                var request: AdapterRequest = acquisition(of: number, load)
                let (grant, end): (AdapterReply.Answer, Instant?) = try await acquire(request, clients[number], load)
                let tenure: LockLoad.Tenure = try await load.keepLock(until: end, runtime)
                request.lease = grant.lease
                try await release(request, clients[number])
                return tenure
            }
            return try await body(cycle) { await cost(of: clients[0]) }
        }
    }

    private func withClients<Value>(_ count: Int, _ body: ([Client]) async throws -> Value) async throws -> Value {
        let log: String = FileManager.default.temporaryDirectory.path + "/holdfast-" + runtime.randomHex(bytes: 8)
        defer { try? FileManager.default.removeItem(atPath: log) }
        var processes: [AdapterProcess] = []
        return try await withCleanUp({ _ = await processes.concurrentMap { await $0.stop() } }) {
            do {
                for _ in 0..<count { processes.append(try await .start(command, log: log, runtime: runtime)) }
                var clients: [Client] = []
                for process in processes {
                    clients.append(Client(process: process, claims: try await process.open(nodes: nodes, store: store)))
                }
                return try await body(clients)
            } catch {
                try Task.checkCancellation()
                throw ChaosError("\(error)").quoting(log: log)
            }
        }
    }

    private func acquisition(of client: Int, _ load: LockLoad) -> AdapterRequest {
        var request: AdapterRequest = AdapterRequest(.acquire)
        (request.lock, request.ttl) = (Verification.lockPrefix + load.name(of: client), load.ttl.milliseconds)
        return request
    }

    /// - Returns: The grant, and the end of its lease; nil for a lock that lasts as long as its connection.
    private func acquire(
        _ attempt: AdapterRequest, _ client: Client, _ load: LockLoad
    ) async throws -> (AdapterReply.Answer, Instant?) {
        let deadline: Instant = runtime.now.advanced(by: load.patience)
        var request: AdapterRequest = attempt
        if client.claims.waits == true { request.wait = Self.longestWait.milliseconds }
        while true {
            let asked: Instant = runtime.now
            do {
                let grant: AdapterReply.Answer = try await client.ask(request)
                let end: Instant = grant.until.map(Instant.init(nanoseconds:)) ?? asked.advanced(by: load.ttl)
                return (grant, client.claims.session == true ? nil : end)
            } catch let failure as AdapterReply.Failure {
                let reason = "the adapter cannot acquire a lock (\(failure))"
                guard failure.kind == .held || failure.kind == .unavailable else { throw ChaosError(reason) }
                guard runtime.now < deadline else { throw LockLoad.Starvation(reason) }
                try await runtime.sleep(for: runtime.jitter(upTo: Self.longestPause))
            }
        }
    }

    private func release(_ granted: AdapterRequest, _ client: Client) async throws {
        var request: AdapterRequest = granted
        (request.op, request.ttl) = (.release, nil)
        do { _ = try await client.ask(request) } catch let failure as AdapterReply.Failure {
            // Otherwise the lease has ended, or will end by itself, which the next acquisition has to wait for.
            if failure.kind == .invalid { throw ChaosError("the adapter cannot release a lock (\(failure))") }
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
    private struct Client: Sendable {
        let process: AdapterProcess
        /// The answer to `open`.
        let claims: AdapterReply.Answer

        func ask(_ request: AdapterRequest) async throws -> AdapterReply.Answer {
            // A paused majority may make a library wait much longer than `verify` allows.
            try await process.ask(request, within: .seconds(60))
        }
    }
}
