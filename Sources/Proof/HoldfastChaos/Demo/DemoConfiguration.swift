/// The size of a demonstration, and its faults.
package struct DemoConfiguration: Sendable, Hashable {
    /// The number of lock nodes.
    package var nodes = 5
    /// The number of worker processes.
    package var workers = 6
    /// How long transfers are requested and faults are injected. The time for the remaining work and the audit comes on
    /// top.
    package var seconds = 20
    package var seed: UInt64 = 1
    /// The number of faults relative to the default; 0 injects none.
    package var faultRate = 1.0
    /// Switches off the ledger's fencing, to show the damage that it prevents.
    package var unsafe = false
    /// The directory for logs and histories, which is kept; nil for a temporary one that is removed.
    package var directory: String?
    /// The program whose `chaos worker` command runs a worker.
    package var program: String

    package init(program: String) { self.program = program }

    /// - Throws: ``ChaosError`` that says which option to change.
    func validate() throws(ChaosError) {
        func require(_ holds: Bool, _ rule: String) throws(ChaosError) {
            if !holds { throw ChaosError(rule, isUsage: true) }
        }
        try require((1...9).contains(nodes), "--nodes must be 1 to 9")
        try require((1...32).contains(workers), "--workers must be 1 to 32")
        try require((1...3600).contains(seconds), "--seconds must be 1 to 3600")
        try require(faultRate.isFinite && (0...10).contains(faultRate), "--fault-rate must be 0 to 10")
    }

    /// The number of replicas of the store, whose primary is killed if there are any.
    package var replicas: Int { faultRate > 0 ? 2 : 0 }

    /// One line that says what will run.
    package var summary: String {
        let store: String = replicas > 0 ? "1 store with \(replicas) replicas" : "1 store"
        let fences: String = unsafe ? "WITHOUT fences" : "with fences"
        return "\(nodes) lock nodes, \(store), \(workers) workers, \(seconds) s, seed \(seed), \(fences)"
    }

    var options: ChaosOptions {
        var options = ChaosOptions(program: program)
        options.seed = seed
        options.mutant = unsafe ? .fenceOff : nil
        options.directory = directory
        return options
    }

    /// In 20 s at rate 1: 7 kills of workers, 5 pauses beyond the lease, 4 kills of nodes and one of the store's
    /// primary.
    var scenario: Scenario {
        var scenario = Scenario(
            name: "demo", about: "Agents move credits while their workers, lock nodes and store die.",
            workload: Workload(.agents))
        scenario.topology.nodes = nodes
        scenario.topology.workers = workers
        scenario.budget.seconds = seconds
        scenario.guarantees = [.ledger, .acceptance, .tokens, .runs]
        guard faultRate > 0 else { return scenario }
        // Fewer than four are struck less often: a paused one cannot be struck again.
        let crew = min(1, Double(workers) / 4) * faultRate
        let (lock, job) = (scenario.workload.lockTTL, scenario.workload.jobLease)
        // Every pause is longer than the locks' leases, every third than the job's, which was given to another then.
        let short = lock * 1.8...lock * 1.8 + .milliseconds(300)
        let long = job * 1.4...job * 1.4 + .milliseconds(300)
        var pauses = FaultSpec(.pause, on: .worker, .every(.seconds(4) * (1 / crew)))
        pauses.points = [Points.opened]
        pauses.spans = [short, short, long]
        var kills = FaultSpec(.kill, on: .worker, .every(.seconds(20) * (1 / 7 / crew)))
        kills.points = [nil, Points.opened, Points.committed, Points.acted]
        scenario.topology.replicas = replicas
        scenario.faults = [pauses, kills, FaultSpec(.kill, on: .store, .every(.seconds(20) * (1 / faultRate)))]
        // One node after the other: this shows what a minority of failures does. A small cluster has none to lose.
        if nodes > 2 {
            var nodes = FaultSpec(.kill, on: .node, .every(.seconds(5) * (1 / faultRate)))
            nodes.spans = [.milliseconds(800) ... .milliseconds(1600)]
            nodes.restarts = [.data, .data, .empty, .data]
            scenario.faults.append(nodes)
        }
        return scenario
    }
}
