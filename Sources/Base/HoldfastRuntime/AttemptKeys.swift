import Synchronization

/// The uses that one attempt of a step or a job has made of its own idempotency keys.
package final class AttemptKeys: Sendable {
    @TaskLocal package static var current: AttemptKeys?

    private let stem: String
    private let uses: Mutex<Set<[String]>> = Mutex([])

    /// - Parameter stem: A text that each of the attempt's own keys has.
    package init(stem: String) { self.stem = stem }

    /// Notes a use that has succeeded. A key from elsewhere, such as an order's id, may come twice on purpose.
    /// - Returns: whether the attempt has used this key of its own on this resource before.
    package func isSecondUse(of key: String, on resource: String) -> Bool {
        key.firstRange(of: stem) != nil && !uses.withLock { $0.insert([resource, key]).inserted }
    }
}
