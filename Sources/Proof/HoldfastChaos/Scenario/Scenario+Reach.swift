import HoldfastHistory

/// Checks that a scenario's workload can give what the scenario asks for.
extension Scenario {
    /// - Throws: ``ChaosError`` for a protection that the workload does not use. Its absence could never be found.
    package func check(_ mutant: Mutant) throws(ChaosError) {
        if application != nil { throw ChaosError("\(name): an application has no mutants", isUsage: true) }
        if workload.kind.uses(mutant) { return }
        let known: String = Mutant.allCases.filter(workload.kind.uses).map(\.rawValue).joined(separator: ", ")
        throw ChaosError(
            "\(name): the mutant \(mutant.rawValue) changes nothing in the workload \(workload.kind); "
                + "there are: \(known)",
            isUsage: true)
    }

    var strikesStore: Bool { faults.contains { $0.target == .store } }

    /// Whether the store loses writes that it has acknowledged.
    var storeForgets: Bool {
        topology.replicas == 0 && faults.contains { $0.target == .store && $0.restarts != [.data] }
    }

    /// Why a run as the file describes it will probably lack a fault, end undecided, or end with a violation that is
    /// the file's own.
    package var doubts: [String] {
        var doubts: [String] = faults.compactMap { fault in
            guard case .at(let times) = fault.rhythm, times.contains(where: { $0 >= .seconds(budget.seconds) }) else {
                return nil
            }
            return "the fault \(fault.kind.rawValue) is planned after the end, at \(budget.seconds) s"
        }
        if application != nil { return doubts }
        if workload.kind == .counter, guarantees.contains(.leases) {
            doubts.append("leases needs renewals, and the workload counter holds its locks too briefly; use readers")
        }
        if guarantees.contains(.freeLocks), budget.recovery >= workload.maximumTTL {
            doubts.append("free-locks misses a blocked lock unless the recovery is shorter than twice lock-ttl")
        }
        let killsWorkers: Bool = faults.contains { $0.kind == .kill && $0.target == .worker }
        if killsWorkers, workload.kind != .jobs, guarantees.contains(.liveness), workload.lockTTL >= budget.recovery {
            doubts.append("liveness fails if a killed holder's lease outlasts the recovery: make lock-ttl shorter")
        }
        if killsWorkers, workload.kind.hasJobs, workload.jobLease >= budget.drain {
            doubts.append(
                "a killed worker's jobs do not end in time if their lease outlasts the drain: shorten job-lease")
        }
        return doubts
    }
}

extension Workload.Kind {
    fileprivate var hasJobs: Bool { self == .jobs || self == .agents || self == .races }

    fileprivate func uses(_ mutant: Mutant) -> Bool {
        switch mutant {
        case .fenceOff: self != .jobs && self != .races
        case .releaseWithoutCompare, .naiveToken, .rejoinAtOnce: self != .jobs
        case .countedOut: self == .readers
        case .restoreOff, .releaseOnce: self == .leader
        case .lineOff: guarantees.contains(.order)
        case .keyOff, .staleCompletion: self == .jobs || self == .agents
        case .twoStepClaim, .silenceCountsAsDeath: self == .jobs
        case .ownerOff, .answerOff, .witnessOff: self == .agents
        case .versionOff, .claimOff, .readsOff: self == .races
        case .barrierOff, .barrierWriteOff, .fsyncOff, .splitCheckOff: true
        }
    }

    func shows(_ occurrence: Occurrence) -> Bool {
        switch occurrence {
        case .leaseLost, .severalRounds, .quorumLost, .quorumRegained: self != .jobs
        case .staleWriteRefused: self != .races
        case .jobRecovered: hasJobs
        case .conflict, .openWriteAwaited: self == .races
        case .programReplaced: self == .jobs
        }
    }
}
