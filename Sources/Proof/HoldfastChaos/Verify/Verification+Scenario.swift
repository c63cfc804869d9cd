import HoldfastRuntime

extension Verification {
    /// The random faults that follow the search. Its record notes the ones that are left out.
    /// - Parameter nodes: The number of nodes that the library uses.
    func scenario(after record: inout SearchRecord, nodes: Int) -> Scenario {
        let library: LockLibrary? = options.adapter == nil ? nil : record.library
        var scenario = Scenario(
            name: "verify", about: about(library), workload: Workload(.counter))
        scenario.topology.nodes = nodes
        scenario.topology.workers = options.clients
        scenario.budget.seconds = options.seconds
        scenario.workload.lockTTL = max(Self.lockTTL, record.library.shortestLease ?? .zero)
        let excess: Duration = scenario.workload.lockTTL - Self.lockTTL
        scenario.budget.recovery += excess * 2
        scenario.workload.keys = 2
        // An adapter does one thing at a time.
        if library != nil { scenario.workload.concurrency = 1 }
        scenario.workload.lockPrefix = Self.lockPrefix
        scenario.workload.registerPrefix = "holdfast-verify-\(runtime.randomHex(bytes: 8))-"
        let lanes = options.clients * scenario.workload.concurrency
        scenario.workload.pause = .seconds(1) * (Double(lanes) / Double(options.rate))
        // There is nothing to judge about tokens that are not issued, nor about what the user has accepted.
        var excused: [Guarantee] = record.acceptedRules.flatMap(\.impliedFailures)
        if !record.library.issuesTokens {
            excused += [.tokens] + (options.accepted.contains { $0.rule == .noTokens } ? [.updates] : [])
        }
        scenario.guarantees = [.tokens, .tenures, .updates, .linearizability, .liveness].filter {
            !excused.contains($0)
        }
        scenario.faults = randomFaults(after: &record, nodes: nodes).map { specification($0, nodes: nodes) }
        // A pause must outlast the lease.
        for place in scenario.faults.indices where scenario.faults[place].kind == .pause {
            scenario.faults[place].spans = scenario.faults[place].spans.map {
                ($0.lowerBound + excess)...($0.upperBound + excess)
            }
        }
        return scenario
    }

    private func randomFaults(after record: inout SearchRecord, nodes: Int) -> [Fault] {
        // With one or two nodes there is only one majority.
        let possible: [Fault] = options.faults.filter { $0 != .ring || nodes > 2 }
        if record.brokenRules.contains(.stuckLock) {
            record.untested.append("random faults other than delays, which could leave the lock taken for good")
            return possible.filter { $0 == .delay }
        }
        // The history cannot tell at which moment another fault has ended a holder's session.
        return record.library.isSession ? possible.filter { $0 == .kill || $0 == .delay } : possible
    }

    private func about(_ library: LockLibrary?) -> String {
        guard let library else { return "Clients of these lock nodes are killed, paused and cut off." }
        let tokens = library.issuesTokens ? "with fencing tokens" : "without fencing tokens"
        return "Clients that lock with \(library.name), \(tokens), are killed, paused and cut off."
    }
}
