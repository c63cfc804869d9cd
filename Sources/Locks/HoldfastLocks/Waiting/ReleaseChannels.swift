import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// The channels on which the nodes announce releases: one pub/sub connection to each node, made for the first waiter.
final class ReleaseChannels: Sendable {
    private enum State {
        case unused
        case open([RedisSubscriber])
        case closed
    }

    private let state = Mutex(State.unused)
    private let nodes: [RedisConfiguration]
    private let transport: any ByteTransport
    private let runtime: any Runtime
    private let runIDs: Mutex<[Int: String]> = Mutex([:])

    init(_ nodes: [RedisConfiguration], transport: any ByteTransport, runtime: any Runtime) {
        self.nodes = nodes
        self.transport = transport
        self.runtime = runtime
    }

    /// One for each node; none when the channels are closed.
    var subscribers: [RedisSubscriber] {
        state.withLock { state in
            switch state {
            case .open(let subscribers): return subscribers
            case .closed: return []
            case .unused:
                let subscribers = nodes.indices.map(subscriber)
                state = .open(subscribers)
                return subscribers
            }
        }
    }

    /// The incarnation of a node to which its subscriber is connected; nil without a connection.
    func runID(of node: Int) -> String? { runIDs.withLock { $0[node] } }

    private func subscriber(to node: Int) -> RedisSubscriber {
        RedisSubscriber(
            nodes[node], transport: transport, runtime: runtime,
            observe: { [weak self] event in
                let runID: String? = if case .connected(let server) = event { server.runID } else { nil }
                self?.runIDs.withLock { $0[node] = runID }
            })
    }

    var isClosed: Bool { state.withLock { if case .closed = $0 { true } else { false } } }

    func close() async {
        let before = state.withLock { state in
            defer { state = .closed }
            return state
        }
        if case .open(let subscribers) = before {
            for subscriber in subscribers { await subscriber.close() }
        }
    }
}
