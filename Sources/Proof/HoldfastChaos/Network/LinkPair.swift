import NIOCore

/// One connection through a link: the client's half, the server's half, and what is on its way between them.
///
/// In each direction pieces leave in the order in which they came, whatever faults come and go meanwhile.
final class LinkPair: @unchecked Sendable {
    // @unchecked: lives on the event loop of both halves.

    private struct Flow {
        /// Waits for the link to be healed.
        var held: [ByteBuffer] = []
        /// On its way, each with when it may leave: not before those ahead of it.
        var queue: [(moment: NIODeadline, bytes: ByteBuffer)] = []
        var isScheduled = false
        var isEmpty: Bool { held.isEmpty && queue.isEmpty }
    }

    private let client: any Channel
    private let server: any Channel
    private let loop: any EventLoop
    private var request = Flow()
    private var reply = Flow()
    private var isHoled = false
    private var clientIsGone = false
    private var serverIsGone = false
    /// Nil unless the commands of this connection are recorded.
    let tap: TappedConnection?

    /// - Parameters:
    ///   - client: On the same event loop as the server's half.
    init(client: any Channel, server: any Channel, tap: TappedConnection? = nil) {
        precondition(client.eventLoop === server.eventLoop, "both halves of a pair share an event loop")
        self.client = client
        self.server = server
        self.tap = tap
        loop = client.eventLoop
    }

    private subscript(direction: LinkFault.Direction) -> Flow {
        get { direction == .request ? request : reply }
        set { if direction == .request { request = newValue } else { reply = newValue } }
    }

    /// Delivers a piece after `delay`, and after those that came before.
    func deliver(_ bytes: ByteBuffer, _ direction: LinkFault.Direction, after delay: TimeAmount) {
        loop.preconditionInEventLoop()
        let moment = loop.now + delay
        self[direction].queue.append((max(moment, self[direction].queue.last?.moment ?? moment), bytes))
        drain(direction)
    }

    /// Sends what may leave by now, in order, and comes back for the rest.
    private func drain(_ direction: LinkFault.Direction) {
        let target = direction == .request ? server : client
        let now = loop.now
        while let first = self[direction].queue.first, first.moment <= now {
            self[direction].queue.removeFirst()
            target.writeAndFlush(first.bytes, promise: nil)
        }
        if let next = self[direction].queue.first, !self[direction].isScheduled {
            self[direction].isScheduled = true
            loop.scheduleTask(deadline: next.moment) {
                self[direction].isScheduled = false
                self.drain(direction)
            }
        }
        closeHalves()
    }

    func hold(_ bytes: ByteBuffer, _ direction: LinkFault.Direction) { self[direction].held.append(bytes) }

    func isHolding(_ direction: LinkFault.Direction) -> Bool { !self[direction].held.isEmpty }

    /// From here on the stream has a hole, and cannot be used any more once bytes pass again.
    func lose() { isHoled = true }

    /// The link has changed: what was held goes on its way unless `fault` holds it too.
    /// - Returns: Whether the connection had to be reset.
    func heal(_ fault: LinkFault?) -> Bool {
        loop.preconditionInEventLoop()
        if isHoled {
            reset()
            return true
        }
        for direction in [LinkFault.Direction.request, .reply] where fault?.treatment(of: direction) != .hold {
            let held = self[direction].held
            self[direction].held = []
            for bytes in held { deliver(bytes, direction, after: .zero) }
        }
        closeHalves()
        return false
    }

    /// One half has ended. The other goes on as long as something is on its way to it: a request whose sender has given
    /// up still arrives.
    func ended(_ side: Relay.Side) {
        if side == .client {
            clientIsGone = true
            tap?.clientEnded()
        } else {
            serverIsGone = true
            tap?.serverEnded(beforeClient: !clientIsGone)
        }
        closeHalves()
    }

    private func closeHalves() {
        // A wiretap must see the reply to a late command, to know that the server has executed it.
        if clientIsGone && request.isEmpty { server.close(mode: tap == nil ? .all : .output, promise: nil) }
        if serverIsGone && reply.isEmpty { client.close(promise: nil) }
    }

    /// Ends both halves at once, with a reset.
    func reset() {
        for half in [client, server] { Relay.reset(half) }
    }
}
