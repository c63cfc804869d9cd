import HoldfastRuntime
import NIOCore
import Synchronization

/// Records the commands of one client on all its links, and stops the one that a scene has chosen.
final class Wiretap: Sendable {
    struct Command: Sendable {
        let node: Int
        let ordinal: Int
        let text: WireFormat.Text
        var reply: ByteBuffer?
        /// Whether the server has answered, or has closed the connection.
        var isSettled: Bool = false
        /// The direction in which the command was lost with its connection.
        var lost: LinkFault.Direction?
    }

    enum Treatment: Sendable { case pass, hold, reset }

    private struct State {
        var commands: [Command] = []
        /// How many commands came before those in `commands`. Connections know a command by its overall number.
        var forgotten: Int = 0
        var ordinals: [Int: Int] = [:]
        var traps: [Scene.Point: Treatment] = [:]
        var onHold: @Sendable () -> Void = {}
        var held: Int?
        var abandoned: Int = 0
        var hasTimedOut: Bool = false
        var wasDisconnected: Bool = false
    }

    let format: WireFormat
    /// Signalled when a command is held or settled.
    let changed: WakeUp = WakeUp()
    private let state: Mutex<State> = Mutex(State())

    init(_ format: WireFormat) { self.format = format }

    /// The commands since ``clear()``.
    var commands: [Command] { state.withLock { $0.commands } }
    var count: Int { state.withLock { $0.commands.count } }
    /// The place of the held command in ``commands``.
    var held: Int? { state.withLock { $0.held } }
    /// How many connections have ended while a command had no reply, as they do when the client's timeout strikes.
    var abandoned: Int { state.withLock { $0.abandoned } }
    /// Whether the client has given up on a connection that no scene had disturbed.
    var hasTimedOut: Bool { state.withLock { $0.hasTimedOut } }

    /// Whether a server has closed a connection that the client still used.
    var wasDisconnected: Bool { state.withLock { $0.wasDisconnected } }

    func clear() { state.withLock { $0 = State(forgotten: $0.forgotten + $0.commands.count) } }

    /// Begins to count the commands of an operation.
    /// - Parameter onHold: Called on the event loop, before the client can notice that a command is held.
    func arm(_ traps: [Scene.Point: Treatment] = [:], onHold: @escaping @Sendable () -> Void = {}) {
        state.withLock { state in
            state.ordinals = [:]
            state.traps = traps
            state.onHold = onHold
            state.held = nil
        }
    }

    /// Whether a trap is left.
    var isArmed: Bool { state.withLock { !$0.traps.isEmpty } }

    /// - Returns: Whether each trap has caught its command.
    func disarm() -> Bool { state.withLock { exchange(&$0.traps, with: [:]).isEmpty } }

    /// - Returns: The command's number, and what happens to it.
    func request(_ text: WireFormat.Text, to node: Int) -> (number: Int, treatment: Treatment) {
        let number: Int = state.withLock { state in
            state.commands.append(Command(node: node, ordinal: state.ordinals[node, default: 0], text: text))
            state.ordinals[node, default: 0] += 1
            return state.forgotten + state.commands.count - 1
        }
        return (number, treat(number, .request))
    }

    func reply(_ bytes: ByteBuffer, to number: Int) -> Treatment {
        let treatment: Treatment = treat(number, .reply)
        settle(number, reply: bytes)
        return treatment
    }

    func settle(_ number: Int, reply: ByteBuffer? = nil) {
        let isHeld: Bool = state.withLock { state in
            let place: Int = number - state.forgotten
            guard place >= 0 else { return false }
            state.commands[place].reply = reply
            state.commands[place].isSettled = true
            return state.held == place
        }
        if isHeld { changed.signal() }
    }

    func noteAbandoned() { state.withLock { $0.abandoned += 1 } }

    func noteTimeout() { state.withLock { $0.hasTimedOut = true } }

    /// The client has reported an error. If no scene has disturbed it, a command without a reply shows that it has
    /// timed out, although it may keep its connection.
    func noteGivenUp() {
        state.withLock { state in
            guard state.held == nil, state.commands.allSatisfy({ $0.lost == nil }) else { return }
            if state.commands.contains(where: { !$0.isSettled && format.needsReply(to: $0.text.name) }) {
                state.hasTimedOut = true
            }
        }
    }

    func noteDisconnected() { state.withLock { $0.wasDisconnected = true } }

    private func treat(_ number: Int, _ direction: LinkFault.Direction) -> Treatment {
        let treatment: Treatment = state.withLock { state in
            let place: Int = number - state.forgotten
            guard place >= 0, !state.traps.isEmpty else { return .pass }
            let command: Command = state.commands[place]
            let point: Scene.Point = Scene.Point(node: command.node, ordinal: command.ordinal, direction: direction)
            let treatment: Treatment = state.traps.removeValue(forKey: point) ?? .pass
            if treatment == .reset { state.commands[place].lost = direction }
            if treatment == .hold {
                state.onHold()
                state.held = place
            }
            return treatment
        }
        if treatment == .hold { changed.signal() }
        return treatment
    }
}
