import Synchronization

/// Collects the orders in which a task writes the members of objects: in literals, in types and in texts. A
/// ``JSONValue`` forgets them, but a model should read a tool's result as its author wrote it.
package final class MemberOrders: Sendable {
    @TaskLocal package static var current: MemberOrders?
    /// The limit of the kinds of objects, and of the members of each. Further ones are sorted.
    private static let limit: Int = 256

    private let noted: Mutex<(orders: [[String]], kinds: Set<Set<String>>)> = Mutex(([], []))

    package init() {}

    /// The first order of each set of names.
    package var all: [[String]] { noted.withLock { $0.orders } }

    func note(_ names: [String]) {
        guard (2...Self.limit).contains(names.count) else { return }
        noted.withLock {
            if $0.orders.count < Self.limit, $0.kinds.insert(Set(names)).inserted { $0.orders.append(names) }
        }
    }
}
