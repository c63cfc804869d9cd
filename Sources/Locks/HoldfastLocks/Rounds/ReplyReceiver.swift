/// Sends requests to nodes through the ``RequestDispatcher``, and receives each node's reply once.
protocol ReplyReceiver: AnyObject, Sendable {
    func receive(_ reply: NodeReply, phase: Int, from node: Int)

    /// Whether to repeat the request to a node that did not know the script.
    func stillWants(_ request: RoundRequest) -> Bool

    /// The request was repeated to a node, behind everything that was sent to that node meanwhile.
    func wasSent(_ request: RoundRequest, lateTo node: Int)
}

/// For requests whose replies nobody needs.
final class IgnoredReplies: ReplyReceiver {
    private let mayRepeat: Bool

    /// - Parameter mayRepeat: False for a request that must not arrive behind later ones.
    init(mayRepeat: Bool = true) { self.mayRepeat = mayRepeat }

    func receive(_ reply: NodeReply, phase: Int, from node: Int) {}

    func stillWants(_ request: RoundRequest) -> Bool { mayRepeat }

    func wasSent(_ request: RoundRequest, lateTo node: Int) {}
}
