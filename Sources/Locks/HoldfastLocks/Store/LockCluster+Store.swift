import HoldfastRuntime

/// Waits for a store that is its own lock node.
extension LockCluster {
    /// How long a durable call waits for missing lock nodes before its run records why, and frees its worker.
    static let outagePatience: Duration = .seconds(5)

    package var hasMajority: Bool { votingNodes >= quorum.majority }

    /// Why this client gets no lock now, although it needs them; nil if a majority votes.
    package var obstacle: String? {
        guard !hasMajority, storeAdmitter?.isWanted != false else { return nil }
        return standings.filter { !$0.isVoting }.map { "\($0.server): \($0.reason)" }.joined(separator: "; ")
    }

    /// Why this client will get no lock until it has other settings: the store works with other lock nodes.
    package var refusal: String? {
        guard storeAdmitter?.isWanted == true, case .foreign(let reason) = nodes[0].current else { return nil }
        return reason == LockChoice.moving.refusal ? nil : reason
    }

    /// These nodes as witnesses of what the store loses. Nil for the store itself, which would lose the marks too.
    package var asWitness: LockCluster? { configuration.isStore ? nil : self }

    /// Returns when the store votes, and at once for other lock nodes.
    /// - Parameter isDurable: Whether the caller is a call of a run, which can wait without a worker.
    func awaitStore(for name: String, ttl: Duration, wait: LockWait, isDurable: Bool) async throws(LockError) {
        guard let admitter = storeAdmitter else { return }
        let began: Instant = runtime.now
        await admitter.demand(ttl: ttl)
        while nodes[0].votingRunID == nil {
            let waited: Duration = began.duration(to: runtime.now)
            var isOver: Bool = wait.remaining(since: began, now: runtime.now).map { $0 <= .zero } ?? false
            // A new client waits for its connection, and for the first admission of a new store.
            if admitter.cluster == nil, waited < .seconds(5) || admitter.isRecovering { isOver = false }
            if isDurable, waited >= Self.outagePatience { isOver = true }
            if case .foreign = nodes[0].current { isOver = true }
            if admitter.isRecovering || waited >= .seconds(1) || isOver && isDurable { noteOutage() }
            if isOver || isClosed { throw report(for: name) }
            do { try await runtime.sleep(for: .milliseconds(10)) } catch { throw .cancelled(name: name) }
        }
    }

    /// Tells the log and the metrics that a caller waits for the lock nodes.
    func noteOutage() { ServerWaits.note(.locks, obstacle ?? "they answer too slowly, or refuse to write", runtime) }
}
