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
    func run(_ channels: ReleaseChannels) async {
        guard await firstTicket.wait() else { return }
        await withTaskGroup(of: Void.self) { group in
            for (node, subscriber) in channels.subscribers.enumerated() {
                let messages = subscriber.messages(on: name)
                group.addTask { for await event in messages { self.deliver(event, from: node) } }
            }
        }
    }

    private func deliver(_ event: RedisSubscriber.Event, from node: Int) {
        switch event {
        case .message(let bytes):
            let ticket = LockTicket(text: String(decoding: bytes, as: UTF8.self))
            state.withLock { $0.signals[ticket] }?.report(from: node)
        case .subscribed: for signal in state.withLock({ Array($0.signals.values) }) { signal.interrupt() }
        case .interrupted: break
        }
    }
}
