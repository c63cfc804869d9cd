import Glibc
import HoldfastRuntime
import NIOCore
import NIOPosix
import Synchronization

/// A TCP proxy in front of one server for one client, which does to the bytes what it is told.
///
/// A hole in a stream cannot be mended: a connection that lost bytes is reset when its link is healed, as TCP itself
/// would give it up in the end.
final class FaultyLink: Sendable {
    /// What happened to the traffic since the link was made: whether a fault really struck.
    struct Counters: Sendable, Hashable {
        var connections = 0
        var resets = 0
        /// Attempts to connect that were refused, of those that were made to see it.
        var refusals = 0
        /// Pieces of the streams, as they were read.
        var passed = 0
        var delayed = 0
        var held = 0
        var dropped = 0

        /// How many pieces, or connections, met this fault.
        func struck(by fault: LinkFault) -> Int {
            switch fault.kind {
            case .delay: delayed
            case .stall, .lateRequests: held
            case .dropRequests, .dropReplies: dropped
            case .reset: resets
            case .refuse: refusals
            default: 0
            }
        }
    }

    private struct State {
        var fault: LinkFault?
        var counters = Counters()
        var pairs: [ObjectIdentifier: LinkPair] = [:]
    }

    /// Faults come and go on its event loop, so that no piece sees half of a change.
    private let relay: Relay
    private let tap: (wiretap: Wiretap, node: Int)?
    private let runtime: any Runtime
    private let state = Mutex(State())
    /// Nil while who connects is refused.
    private let listener = Mutex<(any Channel)?>(nil)
    let reserve: PortReserve

    private init(_ relay: Relay, tap: (wiretap: Wiretap, node: Int)?, runtime: any Runtime) throws {
        self.relay = relay
        self.tap = tap
        self.runtime = runtime
        reserve = try PortReserve()
    }

    /// Listens on a free port of this machine, and connects to the server for each connection there.
    /// - Parameter tap: What records the commands that pass, and the server's number for it.
    static func start(_ relay: Relay, tap: (wiretap: Wiretap, node: Int)? = nil, runtime: any Runtime) async throws
        -> FaultyLink
    {
        let link = try FaultyLink(relay, tap: tap, runtime: runtime)
        try await link.listen()
        return link
    }

    private func listen() async throws {
        let channel = try await relay.listener(admit: admit, join: join)
            .serverChannelOption(.socketOption(NIOBSDSocket.Option(rawValue: SO_REUSEPORT)), value: 1)
            .bind(host: "127.0.0.1", port: port).get()
        listener.withLock { $0 = channel }
    }

    /// Where its client connects to.
    var port: Int { reserve.port }

    var counters: Counters { state.withLock { $0.counters } }

    var isConnected: Bool { state.withLock { !$0.pairs.isEmpty } }

    /// From its return on this happens to the bytes, nothing if nil; what an earlier fault held goes on its way, late,
    /// and before what comes later.
    /// - Throws: When it cannot listen again after a fault for which it had ceased to, and so refuses everybody.
    func set(_ fault: LinkFault?) async throws {
        let isRefusing = fault?.kind == .refuse
        if isRefusing { try? await listener.withLock { $0.take() }?.close() }
        // Fails only when the loop is shut down, and with it all connections.
        try? await relay.loop.submit { self.change(to: fault) }.get()
        if !isRefusing, listener.withLock({ $0 == nil }) { try await listen() }
    }

    /// Connects to it as its client does, and counts if that is refused.
    func isRefusing() async -> Bool {
        do {
            let address = try SocketAddress(ipAddress: "127.0.0.1", port: port)
            try await ClientBootstrap(group: relay.loop).connect(to: address).get().close()
            return false
        } catch let error as IOError where error.errnoCode == ECONNREFUSED {
            count { $0.refusals += 1 }
            return true
        } catch { return false }
    }

    private func change(to fault: LinkFault?) {
        let pairs = state.withLock { state in
            state.fault = fault
            return Array(state.pairs.values)
        }
        for pair in pairs {
            if fault?.cuts == true {
                pair.reset()
                count { $0.resets += 1 }
            } else if pair.heal(fault) {
                count { $0.resets += 1 }
            }
        }
    }

    func close() async {
        try? await listener.withLock { $0.take() }?.close()
        reserve.release()
        for pair in state.withLock({ Array($0.pairs.values) }) { pair.reset() }
    }

    private func count(_ change: (inout Counters) -> Void) { state.withLock { change(&$0.counters) } }

    @Sendable private func admit() -> Bool {
        guard !turnsAway() else { return false }
        count { $0.connections += 1 }
        return true
    }

    /// Whether a new connection is reset. It is counted then.
    private func turnsAway() -> Bool {
        guard state.withLock({ $0.fault?.cuts == true }) else { return false }
        count { $0.resets += 1 }
        return true
    }

    @Sendable private func join(_ client: any Channel, _ server: any Channel) -> Relay.Reader? {
        // The fault may have begun since the client was admitted.
        if turnsAway() { return nil }
        let pair = LinkPair(
            client: client, server: server, tap: tap.map { TappedConnection($0.wiretap, node: $0.node) })
        state.withLock { $0.pairs[ObjectIdentifier(pair)] = pair }
        return { bytes, side in
            if let bytes { return self.treat(bytes, side == .client ? .request : .reply, of: pair) }
            pair.ended(side)
            if !client.isActive && !server.isActive {
                self.state.withLock { _ = $0.pairs.removeValue(forKey: ObjectIdentifier(pair)) }
            }
        }
    }

    private func treat(_ bytes: ByteBuffer, _ direction: LinkFault.Direction, of pair: LinkPair) {
        let fault = state.withLock { $0.fault }
        switch fault?.treatment(of: direction) ?? .pass {
        case .pass:
            count { $0.passed += 1 }
            if let tap = pair.tap { return tap.relay(bytes, direction, through: pair) }
            pair.deliver(bytes, direction, after: .zero)
        case .delay(let least, let jitter):
            count { $0.delayed += 1 }
            pair.deliver(bytes, direction, after: .nanoseconds((least + runtime.jitter(upTo: jitter)).nanoseconds))
        case .hold:
            count { $0.held += 1 }
            pair.hold(bytes, direction)
        case .drop:
            count { $0.dropped += 1 }
            pair.lose()
        }
    }
}
