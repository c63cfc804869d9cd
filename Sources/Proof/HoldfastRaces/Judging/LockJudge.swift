/// A lock that has failed at its own task. The two callers may not notice that, but a third one would.
struct LockFlaw: Sendable, Equatable {
    enum Kind: Sendable {
        /// A caller has removed the lock while the other one held it.
        case stolen
        /// It is still taken at the end, until its time to live runs out.
        case leaked
        /// It is still taken at the end, and has no time to live.
        case permanent
    }

    let kind: Kind
    let key: ServerKey
    /// The place in the run's events of the command that has removed the lock, or has taken it last.
    let event: Int

    var outcome: String {
        switch kind {
        case .stolen: "\(key.name) was removed by a caller that did not hold it, while its holder was at work"
        case .leaked: "\(key.name) stays taken until its time to live ends, although its holder has ended"
        case .permanent: "\(key.name) stays taken and has no time to live, so nobody gets it again"
        }
    }

    var repair: String {
        switch kind {
        case .stolen: "Release a lock only if you have got it, and compare its owner value in the same script."
        case .leaked: "Release the lock on every path, also when the caller gives up."
        case .permanent: "Give the lock a time to live in the command that takes it, and release it on every path."
        }
    }
}

/// Judges what one run has done to the callers' locks, whatever has become of their data.
///
/// A lock is a Redis key that a caller takes with `SET … NX`, `SETNX` or a script, and removes again. The lock of a
/// crashed holder may stay behind if it has a time to live.
struct LockJudge {
    let run: RunRecord
    let baseline: Baseline

    var flaw: LockFlaw? {
        // A client that has timed out cannot know whether it has the lock.
        guard run.timeouts.isEmpty else { return nil }
        return stolenLock ?? Racer.allCases.compactMap(leftLock).first
    }

    private var stolenLock: LockFlaw? {
        var gone: Set<Racer> = []
        for (place, event) in run.events.enumerated() {
            if event.result != nil || event.isCrash { gone.insert(event.caller) }
            // It is right to break the lock of a holder that is gone.
            guard !event.change.stolen.isEmpty, !gone.contains(event.caller.other) else { continue }
            let locks = baseline.locks(of: event.caller.other, in: run)
            if let key = event.keys.first(where: { event.change.stolen.contains($0) && locks.contains($0) }) {
                return LockFlaw(kind: .stolen, key: key, event: place)
            }
        }
        return nil
    }

    private func leftLock(of caller: Racer) -> LockFlaw? {
        let hasCrashed = run.events.contains { $0.caller == caller && $0.isCrash }
        // In a run that did not end, a living caller may still need its lock.
        guard hasCrashed || run.state != nil else { return nil }
        let locks = baseline.locks(of: caller, in: run)
        for key in run.ledger.named where locks.contains(key) && !isLeftSerially(key) {
            guard let expires = run.ledger.left[key], !(expires && hasCrashed),
                let place = run.events.lastIndex(where: { $0.change.created.contains(key) }),
                run.events[place].caller == caller
            else { continue }
            return LockFlaw(kind: expires ? .leaked : .permanent, key: key, event: place)
        }
        return nil
    }

    /// A lock whose name is new in each run is excused by any lock that a serial order leaves behind.
    private func isLeftSerially(_ key: ServerKey) -> Bool {
        baseline.runs.values.contains { serial in
            let equals = serial.ledger.named.contains(key) ? [key] : baseline.locks(in: serial)
            return equals.contains { serial.ledger.left[$0] != nil }
        }
    }
}
