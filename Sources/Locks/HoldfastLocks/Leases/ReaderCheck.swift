import HoldfastValues

/// Asks the nodes whether a writer has come after a reader. The answer depends on no clock.
struct ReaderCheck: Sendable {
    let rounds: RoundContext
    let timeout: Duration

    /// Whether a majority would renew the reader's lease. No later writer had a token when this call began then.
    func confirms(_ lease: Lease) async -> Bool {
        let quorum = Quorum(nodes: rounds.nodes.count)
        let request = lease.requests.verify(lease.token, doubtful: lease.doubtful())
        return await Round(RenewalMachine(quorum), rounds).run(request, to: quorum.all, timeout: timeout) == .renewed
    }
}
