import HoldfastProcess
import HoldfastRuntime
import Synchronization

/// A client of the search: an adapter behind links of its own. One task at a time asks it.
final class Contender: Sendable {
    struct Response: Sendable {
        let result: Result<AdapterReply.Answer, AdapterReply.Failure>
        let asked: Instant
        let answered: Instant

        var failure: AdapterReply.Failure? {
            if case .failure(let failure) = result { failure } else { nil }
        }
    }

    private struct State {
        /// Nil before the start, and after a request without an answer.
        var adapter: AdapterProcess?
        var isPaused: Bool = false
        var cut: Set<Int> = []
        var needsWarmUp: Bool = true
        var isNew: Bool = true
        var startTime: Duration = .zero
    }

    let name: String
    let tap: Wiretap
    private let links: Links
    private let servers: SearchServers
    /// Each client has its own, so that its last words are not those of another.
    private let log: String
    private let runtime: any Runtime
    private let state: Mutex<State> = Mutex(State())

    init(_ name: String, _ servers: SearchServers, runtime: any Runtime) async throws {
        self.name = name
        self.servers = servers
        self.runtime = runtime
        log = "\(servers.log).\(runtime.randomHex(bytes: 6))"
        tap = Wiretap(servers.format)
        links = try await Links.start(workers: 1, nodes: servers.nodes, tap: tap, runtime: runtime)
    }

    var isRunning: Bool { state.withLock { $0.adapter != nil } }
    var isPaused: Bool { state.withLock { $0.isPaused } }
    /// How long the last start has taken.
    var startTime: Duration { state.withLock { $0.startTime } }
    /// Whether the adapter has not been warmed up since its start.
    var isNew: Bool {
        get { state.withLock { $0.isNew } }
        set { state.withLock { $0.isNew = newValue } }
    }
    /// Whether the library may have to connect before its next operation.
    var needsWarmUp: Bool {
        get { state.withLock { $0.needsWarmUp } }
        set { state.withLock { $0.needsWarmUp = newValue } }
    }

    func start(within limits: [Duration] = AdapterProcess.startLimits) async throws {
        let began: Instant = runtime.now
        let adapter: AdapterProcess
        do {
            adapter = try await AdapterProcess.opened(
                servers.adapter, nodes: links.urls(for: 0), store: servers.store, log: log, within: limits,
                runtime: runtime
            ).process
        } catch { throw ChaosError("\(error)").quoting(log: log) }
        state.withLock { [adapter] in
            $0 = State(adapter: adapter, cut: $0.cut, startTime: began.duration(to: runtime.now))
        }
    }

    /// An adapter without an answer is ended, and the outcome of its request is unknown.
    /// - Parameter grace: How long the scene may keep the adapter from answering.
    func ask(_ request: AdapterRequest, grace: Duration = .zero) async -> Response {
        let asked: Instant = runtime.now
        var result: Result<AdapterReply.Answer, AdapterReply.Failure> = .failure(.init(.failed, "it has ended"))
        if let adapter = state.withLock({ $0.adapter }) {
            do {
                result = .success(try await adapter.ask(request, grace: grace))
            } catch let failure as AdapterReply.Failure {
                result = .failure(failure)
                if failure.kind == .unavailable || failure.kind == .failed { tap.noteGivenUp() }
            } catch {
                await stop()
                result = .failure(AdapterReply.Failure(.failed, ChaosError("\(error)").quoting(log: log).description))
            }
        }
        return Response(result: result, asked: asked, answered: runtime.now)
    }

    /// Stops the library with all its threads, so that none renews a lease.
    func pause() { signal(.stop) }

    func resume() {
        if isPaused { signal(.resume) }
    }

    /// Ends the adapter at once, without a chance to clean up.
    func stop() async {
        signal(.kill)
        await state.withLock { $0.adapter.take() }?.kill()
    }

    private func signal(_ signal: Signal) {
        state.withLock { state in
            state.isPaused = signal == .stop
            guard let process = state.adapter?.process else { return }
            if servers.hasStrays { process.signalTree(signal) } else { process.killGroup(signal) }
        }
    }

    // MARK: - Links

    private func link(_ node: Int) -> FaultyLink { links.link(FaultPlan.Link(worker: 0, node: node)) }

    /// Whether the client has a connection to each of these nodes that it can reach. Some libraries keep none.
    func isConnected(to nodes: [Int]) -> Bool {
        let cut: Set<Int> = state.withLock { $0.cut }
        return Set(nodes.filter { !cut.contains($0) }.map { link($0).isConnected }).count < 2
    }

    /// The nodes that have never sent a byte, although the client has tried to connect.
    var silent: Set<Int> {
        Set(servers.nodes.indices.filter { link($0).counters.connections > 0 && link($0).counters.passed == 0 })
    }

    /// Resets the connections to these nodes until ``heal(except:)``.
    func cut(_ nodes: [Int]) async throws {
        guard !nodes.isEmpty else { return }
        needsWarmUp = true
        state.withLock { $0.cut.formUnion(nodes) }
        for node in nodes { try await link(node).set(LinkFault(kind: .reset)) }
    }

    /// Afterwards the client reaches all nodes but these.
    func heal(except nodes: [Int] = []) async throws {
        let before: Set<Int> = state.withLock { state in
            defer { state.cut.formIntersection(nodes) }
            return state.cut
        }
        for node in before.subtracting(nodes) {
            needsWarmUp = true
            try await link(node).set(nil)
        }
        try await cut(nodes.filter { !before.contains($0) })
    }

    /// Resets all connections once. A held command is lost with them.
    func disconnect() async throws {
        needsWarmUp = true
        for node in servers.nodes.indices where !state.withLock({ $0.cut.contains(node) }) {
            try await link(node).set(LinkFault(kind: .reset))
            try await link(node).set(nil)
        }
    }

    /// Lets go of what the link to this node holds.
    func deliver(to node: Int) async throws { try await link(node).set(nil) }

    func close() async {
        await stop()
        await links.close()
    }
}
