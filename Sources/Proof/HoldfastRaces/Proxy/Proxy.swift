import HoldfastChaos
import HoldfastRedis
import HoldfastRuntime
import NIOCore
import NIOPosix
import Synchronization

/// Stands between the callers and their servers, and does what ``Traffic`` decides.
final class Proxy: Sendable {
    private struct State {
        var traffic: Traffic = .init()
        var channels: [Int: [Traffic.Side: any Channel]] = [:]
        var listeners: [any Channel] = []
        var connectionCount: Int = 0
    }

    /// It is signalled after each change of the traffic.
    let changed: WakeUp = .init()
    /// All changes happen here, so that their effects keep their order.
    private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    private let state: Mutex<State> = .init(State())

    var traffic: Traffic { state.withLock { $0.traffic } }

    /// Opens a port of this machine that leads to a server.
    /// - Parameter caller: The only caller that gets this port; nil if both share it.
    func listen(for caller: Racer?, to server: Upstream) async throws -> Int? {
        let listener: any Channel = try await bootstrap(for: caller, to: server).bind(host: "127.0.0.1", port: 0).get()
        state.withLock { $0.listeners.append(listener) }
        return listener.localAddress?.port
    }

    /// Makes a socket file that leads to a server, and that both callers share.
    func listen(at path: String, to server: Upstream) async throws {
        let listener: any Channel = try await bootstrap(for: nil, to: server).bind(unixDomainSocketPath: path).get()
        state.withLock { $0.listeners.append(listener) }
    }

    func change<Value: Sendable>(_ body: @escaping @Sendable (inout Traffic) -> Value) async -> Value {
        await withCheckedContinuation { continuation in
            loop.execute { continuation.resume(returning: self.apply(body)) }
        }
    }

    func close() async {
        for channel in state.withLock({ $0.listeners + $0.channels.values.flatMap(\.values) }) {
            try? await channel.close()
        }
    }

    private func bootstrap(for caller: Racer?, to server: Upstream) -> ServerBootstrap {
        Relay(to: .tcp(host: server.host, port: server.port), on: loop).listener(join: { client, upstream in
            let id: Int = self.state.withLock { state in
                state.connectionCount += 1
                state.channels[state.connectionCount] = [.client: client, .server: upstream]
                state.traffic.open(state.connectionCount, to: server.role, node: server.node, for: caller)
                return state.connectionCount
            }
            return { bytes, sender in
                let side: Traffic.Side = sender == .client ? .client : .server
                if let bytes { return self.apply { $0.receive(bytes, from: side, on: id) } }
                self.apply { $0.closed(side, on: id) }
                if side == .server { self.state.withLock { $0.channels[id] = nil } }
            }
        })
    }

    private func apply<Value: Sendable>(_ body: (inout Traffic) -> Value) -> Value {
        let value: Value = state.withLock { body(&$0.traffic) }
        for effect in state.withLock({ exchange(&$0.traffic.effects, with: []) }) {
            switch effect {
            case .write(let bytes, let side, let id): channel(side, id)?.writeAndFlush(bytes, promise: nil)
            case .close(let side, let id):
                guard let channel = channel(side, id) else { continue }
                // The server closes its side when it has executed all that the client has sent.
                channel.writeAndFlush(ByteBuffer()).whenComplete { _ in
                    channel.close(mode: side == .server ? .output : .all, promise: nil)
                }
            }
        }
        changed.signal()
        return value
    }

    private func channel(_ side: Traffic.Side, _ id: Int) -> (any Channel)? {
        state.withLock { $0.channels[id]?[side] }
    }
}
