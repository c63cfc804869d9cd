/// How often the durable runs of all workers together may ask a model. The others wait without a worker, in turn.
///
/// It counts turns. A request that is sent again after a failure does not count again.
public struct ModelRate: Sendable, Hashable {
    /// Agents with the same name here share the limit.
    public var name: String
    public var requests: Int
    /// No span of this length has more than ``requests``.
    public var window: Duration

    public init(name: String, requests: Int, per window: Duration = .seconds(60)) {
        self.name = name
        self.requests = requests
        self.window = window
    }
}
