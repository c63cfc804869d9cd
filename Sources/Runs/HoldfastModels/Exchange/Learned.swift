import Synchronization

/// The knowledge about servers that all copies of one model share, by base URL.
final class Learned<Dialect: Sendable>: Sendable {
    private let known = Mutex<[String: Dialect]>([:])

    subscript(baseURL: String) -> Dialect? {
        get { known.withLock { $0[baseURL] } }
        set { known.withLock { $0[baseURL] = newValue } }
    }
}
