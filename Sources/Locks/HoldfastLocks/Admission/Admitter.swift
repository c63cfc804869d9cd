/// Decides which of a client's lock nodes may vote.
protocol Admitter: AnyObject, Sendable {
    /// The cluster's descriptor; nil until it is known.
    var cluster: ClusterDescriptor? { get }

    /// Checks the nodes after each of `changes`, and again soon while a node is waiting to be admitted.
    func run(_ changes: AsyncStream<Void>, afterCheck: @Sendable () -> Void) async
}
