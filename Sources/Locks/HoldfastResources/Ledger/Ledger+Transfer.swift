public import HoldfastLocks
import HoldfastRuntime

extension Ledger {
    /// A point where chaos tests can stop a process: after it has read the balances and before it writes the new ones.
    public static let opened = "ledger.opened"
    /// A point where chaos tests can stop a process: after it has written the transfer and before it reports the
    /// success.
    public static let committed = "ledger.committed"

    /// Moves credits while holding the locks of both accounts. The locks are acquired in the sorted order of their
    /// names, so that two transfers cannot deadlock.
    ///
    /// - Parameters:
    ///   - key: The transfer happens once, however often it is requested with this key.
    ///   - who: The name of the caller, recorded in the journal.
    ///   - ttl: The TTL of each lock. The locks are renewed while the transfer runs.
    ///   - wait: How long to try to get each lock.
    /// - Throws: ``ResourceError`` from the ledger, `LockError` from the locks.
    public func transfer(
        _ transfer: Transfer, key: IdempotencyKey, under locks: LockCluster, who: String,
        ttl: Duration = .seconds(10), wait: LockWait = .upTo(.seconds(30))
    ) async throws -> TransferReceipt {
        try transfer.validate()
        let names = [transfer.from, transfer.to].sorted()
        let first = try LockName(lockName(names[0]))
        let second = try LockName(lockName(names[1]))
        return try await locks.withLock(first, ttl: ttl, wait: wait) { outer in
            try await locks.withLock(second, ttl: ttl, wait: wait) { inner in
                let fromLease = names[0] == transfer.from ? outer : inner
                let toLease = names[0] == transfer.from ? inner : outer
                let from = FencedAccount(transfer.from, fromLease.token)
                let to = FencedAccount(transfer.to, toLease.token)
                let balances: (from: Int64, to: Int64)
                switch try await open(from: from, to: to, amount: transfer.amount, for: key, who: who) {
                case .done(let receipt): return receipt
                case .balances(let paying, let receiving): balances = (paying, receiving)
                }
                await locks.runtime.reach(Ledger.opened)
                guard balances.from >= transfer.amount else {
                    throw ResourceError.refused(
                        "\(transfer.from) has \(balances.from) credits, which is less than \(transfer.amount)")
                }
                // A write that was decided is not abandoned: a caller cancelled half-way would not know what happened,
                // and whether it comes too late is for the fence to say.
                let receipt = try await locks.runtime.shielded {
                    try await commit(
                        amount: transfer.amount, from: (from, balances.from - transfer.amount),
                        to: (to, balances.to + transfer.amount), key: key, who: who)
                }
                await locks.runtime.reach(Ledger.committed)
                return receipt
            }
        }
    }

    /// The lock that guards an account of this ledger.
    public func lockName(_ account: String) -> String { "ledger/\(name)/\(account)" }
}
