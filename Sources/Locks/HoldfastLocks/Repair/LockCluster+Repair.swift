import HoldfastRuntime

extension LockCluster {
    /// Brings a lease that was just renewed back to the voting nodes that lack it, so that it survives the loss of
    /// another node. It sends nothing if there is no such node. Cancellation ends it at once.
    ///
    /// - Parameters:
    ///   - token: The number with which the holder renews.
    ///   - doubtful: See ``Lease/doubtful``.
    ///   - holding: The nodes that are known to have the lease.
    /// - Returns: The number with which the holder renews from now on. It changes only for a reader.
    @discardableResult
    func repair(
        _ requests: OwnerRequests, token: FencingToken, doubtful: NodeSet, holding: NodeSet, until deadline: Instant
    ) async -> FencingToken {
        let lacking = NodeSet(quorum.all.subtracting(holding).filter { nodes[$0].votingRunID != nil })
        var plan = RepairPlan(level: token, lacking: lacking)
        var stored: FencingToken { requests.request.mode == .shared ? plan.level : token }
        while !Task.isCancelled, runtime.now < deadline {
            switch plan.step {
            case .restore(let level, let targets):
                let request = requests.restore(stored, at: level, doubtful: doubtful)
                plan.restored(await ask(RestoreMachine(asked: targets.count), request, to: targets, until: deadline))
            case .raise(let level):
                let request = requests.raise(stored, to: level, doubtful: doubtful)
                let verdict = await ask(RenewalMachine(quorum), request, to: quorum.all, until: deadline)
                plan.raised(isStored: verdict == .renewed)
            case .pause:
                try? await runtime.sleep(
                    until: min(runtime.now.advanced(by: runtime.jitter(upTo: Self.pause)), deadline))
                plan.paused()
            case .done: return stored
            }
        }
        return stored
    }

    /// About the time for which a failed attempt keeps a node.
    private static let pause: Duration = .milliseconds(10)

    private func ask<Machine: RoundMachine>(
        _ machine: Machine, _ request: RoundRequest, to targets: NodeSet, until deadline: Instant
    ) async -> Machine.Verdict {
        let round = Round(machine, rounds)
        let timeout = min(configuration.nodeTimeout, max(runtime.now.duration(to: deadline), .zero))
        return await withTaskCancellationHandler {
            await round.run(request, to: targets, timeout: timeout)
        } onCancel: {
            round.expire()
        }
    }
}
