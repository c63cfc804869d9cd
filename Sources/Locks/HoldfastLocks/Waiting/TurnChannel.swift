import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// The channel on which the nodes tell this client that the turn of one of its tickets has come. The client subscribes
/// for its first waiter and stays subscribed, so later waits cost no subscription.
final class TurnChannel: Sendable {
    private struct State {
        var signals: [LockTicket: TurnSignal] = [:]
        var issued: Int = 0
    }

    let name: String
    private let state: Mutex<State> = Mutex(State())
    private let firstTicket: WakeUp = WakeUp()

    init(name: String) { self.name = name }

    /// A new ticket. `signal` gets the nodes' reports for it until ``discard(_:)``.
    func ticket(_ mode: LockMode, label: String, signal: TurnSignal) -> LockTicket {
        defer { firstTicket.signal() }
        return state.withLock { state in
            state.issued += 1
            let ticket = LockTicket(mode, channel: name, number: state.issued, label: label)
            state.signals[ticket] = signal
            return ticket
        }
    }

    func discard(_ ticket: LockTicket) { state.withLock { $0.signals[ticket] = nil } }

    /// Listens from the first ticket on, until the task is cancelled.
    /// - Parameter strand: That of the subscribers. Reading the messages there saves a thread hop for each.
    func run(_ channels: ReleaseChannels, on strand: any Strand) async {
        guard await firstTicket.wait() else { return }
        await withTaskGroup(of: Void.self) { group in
            for (node, subscriber) in channels.subscribers.enumerated() {
                let messages = subscriber.messages(on: name)
                group.addTask(executorPreference: strand.executor) {
                    for await event in messages { self.deliver(event, from: node, channels) }
                }
            }
        }
    }

    private func deliver(_ event: RedisSubscriber.Event, from node: Int, _ channels: ReleaseChannels) {
        switch event {
        case .message(let bytes):
            let grant = NodeGrant(message: bytes)
            let ticket = grant?.ticket ?? LockTicket(text: String(decoding: bytes, as: UTF8.self))
            // A node that restarts from a snapshot may still have the request, and a record that lets it vote. It may
            // have forgotten later grants, so only the incarnation that stored the request counts.
            let counts = grant?.runID == channels.runID(of: node)
            state.withLock { $0.signals[ticket] }?.report(counts ? grant : nil, from: node)
        case .subscribed: for signal in state.withLock({ Array($0.signals.values) }) { signal.interrupt() }
        case .interrupted: break
        }
    }
}
