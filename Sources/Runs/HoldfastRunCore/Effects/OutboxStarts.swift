import Synchronization

/// The runs that an attempt's transaction has put into its outbox. An undo must know them before they have begun.
package final class OutboxStarts: Sendable {
    /// The member of ``CallDetails/type`` with their ids.
    static let member: String = "started"

    private let ids = Mutex<[String]>([])

    package init() {}

    package func add(_ id: String) { ids.withLock { $0.append(id) } }

    /// Call this before each try of the transaction.
    package func reset() { ids.withLock { $0 = [] } }

    package func added(to type: JSONValue?) -> JSONValue? {
        let all = ids.withLock { $0 }
        return all.isEmpty ? type : .object((type?.object ?? [:]).merging([Self.member: .texts(all)]) { $1 })
    }
}
