/// An isolation level of PostgreSQL.
public enum Isolation: Sendable, Hashable {
    case readCommitted, repeatableRead, serializable
}

/// Chooses the level for each try of one write. It has no effects.
///
/// SERIALIZABLE protects a function that reads and writes without locks. But a function with locks of its own is
/// written for READ COMMITTED: at SERIALIZABLE its snapshot is older than its lock, so it would miss what the last
/// holder wrote.
struct IsolationChoice {
    /// Nil stands for the connection's own level.
    private(set) var level: Isolation?
    private(set) var isFinal: Bool
    private var hasMetDuplicate: Bool = false

    /// - Parameter tookLocks: Whether the function has taken locks in its last call. That only saves a try.
    init(given: Isolation?, tookLocks: Bool) {
        level = given ?? (tookLocks ? nil : .serializable)
        isFinal = given != nil
    }

    /// Whether the try may commit. A call that has once taken a lock stays at the connection's own level.
    mutating func fits(takesLocks: Bool) -> Bool {
        if isFinal { return true }
        let tried: Isolation? = level
        level = takesLocks ? nil : .serializable
        isFinal = takesLocks
        return level == tried
    }

    /// Whether the function's error may come from the level, so that it deserves another try.
    mutating func mayExplain(_ findings: Transaction.Findings) -> Bool {
        if isFinal { return false }
        // Without a lock, an error at the connection's own level may be one that no serial order has.
        if findings.takesLocks || level == nil { return !fits(takesLocks: findings.takesLocks) }
        // "Get or create" cannot get a row that is newer than its snapshot.
        guard !hasMetDuplicate, findings.errors.contains(where: \.isDuplicate) else { return false }
        hasMetDuplicate = true
        return true
    }
}
