/// How a lock is held.
public enum LockMode: String, Sendable, Hashable, Codable {
    /// By one holder, who may write.
    case exclusive
    /// By any number of readers, while no writer holds it.
    case shared
}
