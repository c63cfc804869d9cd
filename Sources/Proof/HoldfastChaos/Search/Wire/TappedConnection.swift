import NIOCore

/// Divides the streams of one connection into commands and replies, and treats each as the wiretap says. It lives on
/// the event loop of its connection.
final class TappedConnection {
    private let tap: Wiretap
    private let node: Int
    /// The beginnings of frames, by direction.
    private var partial: [LinkFault.Direction: ByteBuffer] = [:]
    /// The commands without a reply, oldest first. A part of the handshake has no number.
    private var unanswered: [(number: Int?, name: String)] = []
    /// Whether the wiretap has held or lost a frame.
    private var wasDisturbed: Bool = false

    init(_ tap: Wiretap, node: Int) {
        self.tap = tap
        self.node = node
    }

    func relay(_ bytes: ByteBuffer, _ direction: LinkFault.Direction, through pair: LinkPair) {
        var rest: ByteBuffer? = partial.removeValue(forKey: direction)
        rest.setOrWriteImmutableBuffer(bytes)
        // Frames that have arrived together are written together, as far as they pass.
        var passing: ByteBuffer?
        var treatment: Wiretap.Treatment = .pass
        while treatment != .reset, let length = rest.flatMap(tap.format.frameLength),
            let frame = rest?.readSlice(length: length)
        {
            treatment = direction == .request ? request(frame) : reply(frame)
            if treatment != .pass { wasDisturbed = true }
            if treatment == .pass, !pair.isHolding(direction) {
                passing.setOrWriteImmutableBuffer(frame)
            } else if treatment != .reset {
                pair.hold(frame, direction)
            }
        }
        if let passing { pair.deliver(passing, direction, after: .zero) }
        if treatment == .reset { return pair.reset() }
        if rest?.readableBytes != 0 { partial[direction] = rest }
    }

    func clientEnded() {
        if unanswered.contains(where: { $0.number != nil }) { tap.noteAbandoned() }
        if !wasDisturbed, unanswered.contains(where: { tap.format.needsReply(to: $0.name) }) { tap.noteTimeout() }
    }

    func serverEnded(beforeClient: Bool) {
        if beforeClient { tap.noteDisconnected() }
        for number in unanswered.compactMap(\.number) { tap.settle(number) }
    }

    private func request(_ frame: ByteBuffer) -> Wiretap.Treatment {
        // Without frames, a reply belongs to the last piece that the client has written.
        if tap.format != .redis { unanswered = [] }
        guard let text = tap.format.command(frame) else {
            unanswered.append((nil, ""))
            return .pass
        }
        let (number, treatment) = tap.request(text, to: node)
        unanswered.append((number, text.name))
        return treatment
    }

    private func reply(_ frame: ByteBuffer) -> Wiretap.Treatment {
        guard let first = unanswered.first, !tap.format.isPush(frame, while: first.name) else { return .pass }
        unanswered.removeFirst()
        return first.number.map { tap.reply(frame, to: $0) } ?? .pass
    }
}
