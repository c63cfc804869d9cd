package import HoldfastHistory

/// The definition of a chaos run, as a file in `chaos/` declares it.
package struct Scenario: Sendable, Hashable {
    package struct Topology: Sendable, Hashable {
        /// The number of lock nodes, 0 to 9. There is always one store in addition, which is the lock node if there
        /// is no other.
        package var nodes = 5
        /// The number of worker processes, 1 to 32.
        package var workers = 4
        /// The number of replicas of the store: 0, or 2 to 8 with three Sentinels.
        package var replicas: Int = 0
        /// The number of shards if the store is a Redis Cluster, 3 to 9; else 0. Each shard has ``replicas``.
        package var shards: Int = 0
        /// The number of partitions on the shards. Faults strike the shard of the first one.
        package var partitions: Int = 1

        package init() {}
    }

    package struct Budget: Sendable, Hashable {
        /// How long work is requested and faults are injected.
        package var seconds = 20
        /// How long the remaining work may take afterwards.
        package var drain: Duration = .seconds(60)
        /// The maximum time until locks are granted again after the last fault.
        package var recovery: Duration = .seconds(10)
        /// How long aimed faults may go on after ``seconds``, while an application has places that were not hit.
        package var coverage: Duration = .zero

        package init() {}
    }

    /// The name of the file without its extension.
    package var name: String
    /// A description in one sentence.
    package var about: String
    package var topology = Topology()
    package var workload: Workload
    /// The user's own programs. With them, ``workload``, ``guarantees`` and ``mutants`` are not used.
    package var application: Application?
    package var faults: [FaultSpec] = []
    package var guarantees: [Guarantee] = []
    /// The events that must happen at least once. Without them, the runs prove nothing.
    package var sometimes: [Occurrence] = []
    package var budget = Budget()
    /// The protections whose absence this scenario detects.
    package var mutants: [Mutant] = []

    package init(name: String, about: String, workload: Workload) {
        self.name = name
        self.about = about
        self.workload = workload
    }
}

/// The work of the workers.
package struct Workload: Sendable, Hashable {
    package enum Kind: String, Sendable, Hashable, Codable, CaseIterable {
        /// Durable runs of agents that move credits between the accounts of a ledger, and have other effects outside
        /// the ledger.
        case agents
        /// Each worker reads a counter, adds one and writes it back, under a lock and with a fencing token.
        case counter
        /// Workers elect leaders. Each leader counts its work under a fencing token.
        case election
        /// Jobs that have one effect each.
        case jobs
        /// Leaders stay in office while standbys compete for their locks. Each worker also takes short locks with the
        /// longest TTL, on names that nobody else uses.
        case leader
        /// Counters that most clients only read. They hold a shared lock for longer than its TTL, so they must renew
        /// it.
        case readers
        /// Durable runs of agents that read, think and write across records which have no protection of their own.
        case races

        /// The guarantees that the history of such work can show.
        package var guarantees: [Guarantee] {
            switch self {
            case .agents: [.ledger, .runs, .effects, .jobs, .acceptance, .tokens, .tenures, .leases, .liveness]
            case .counter, .election, .readers:
                [.tokens, .tenures, .leases, .updates, .linearizability, .liveness, .order]
            case .jobs: [.jobs, .jobLeases]
            case .leader: [.tokens, .tenures, .updates, .linearizability, .leader, .freeLocks, .maintenance]
            case .races: [.serializability, .runs, .effects, .tokens, .tenures]
            }
        }
    }

    package var kind: Kind
    /// The TTL of the locks. It is short, so that a pause of some seconds is longer.
    package var lockTTL: Duration = .seconds(1)
    package var jobLease: Duration = .seconds(5)
    /// The number of accounts, counters, elections or records. It is small, so that the workers compete.
    package var keys = 6
    /// How many things each worker does at the same time.
    package var concurrency = 2
    /// The maximum number of waiting jobs.
    package var backlog = 24
    /// Between two increments of a lane.
    var pause: Duration = .zero
    /// Before the names of locks and of registers, on servers that are not the run's own.
    var lockPrefix = ""
    var registerPrefix = ""

    /// The maximum TTL of the run's lock cluster.
    var maximumTTL: Duration { lockTTL * 2 }

    package init(_ kind: Kind) {
        self.kind = kind
        // This workload waits most of the time, so that several runs fit on one machine.
        if kind == .leader { pause = .milliseconds(250) }
    }
}

/// The guarantees that a scenario can check.
package enum Guarantee: String, Sendable, Hashable, Codable, CaseIterable {
    case tokens, tenures, leases, acceptance, updates, ledger, linearizability, jobs, runs, effects, liveness, order
    case serializability, leader, maintenance
    case freeLocks = "free-locks"
    case jobLeases = "job-leases"
}

/// A protection that is switched off, to test whether the checkers detect its absence.
package enum Mutant: String, Sendable, Hashable, Codable, CaseIterable {
    /// The resource ignores fencing tokens.
    case fenceOff = "fence-off"
    /// A holder that has lost its lease deletes the lock, even if another client holds it now.
    case releaseWithoutCompare = "release-without-compare"
    /// The effects of jobs and of agents' calls do not use their idempotency keys.
    case keyOff = "key-off"
    /// The token is the largest value in a majority of the counters, and is not written back to a majority.
    case naiveToken = "naive-token"
    /// A node drops a reader when its counter has passed the reader's token.
    case countedOut = "counted-out"
    /// A node grants a free lock to any client, whoever waits for it.
    case lineOff = "line-off"
    /// A lock node that has lost all data votes again immediately.
    case rejoinAtOnce = "rejoin-at-once"
    /// A lease does not return to a node that votes again.
    case restoreOff = "restore-off"
    /// A release that was lost with its connection is not repeated.
    case releaseOnce = "release-once"
    /// A worker takes a job from its queue, and registers only later that it has it.
    case twoStepClaim = "two-step-claim"
    /// A result is recorded even if the execution no longer owns the job.
    case staleCompletion = "stale-completion"
    /// Workers take a paused worker for dead, and end its leases.
    case silenceCountsAsDeath = "silence-counts-as-death"
    /// The journal of an agent's run accepts entries from a worker that has lost the run.
    case ownerOff = "owner-off"
    /// A worker that continues an agent's run asks the model again for its last answer.
    case answerOff = "answer-off"
    /// Clients do not wait for the store's replicas.
    case barrierOff = "barrier-off"
    /// Clients wait for the replicas without a write of their own. Redis 7.0 and earlier hide this.
    case barrierWriteOff = "barrier-write-off"
    /// The store does not sync its writes, and its URL accepts that.
    case fsyncOff = "fsync-off"
    /// Clients do not learn that another shard has keys of a partition.
    case splitCheckOff = "split-check-off"
    /// Runs leave no marks on the lock nodes.
    case witnessOff = "witness-off"
    /// A name keeps its version when it is written.
    case versionOff = "version-off"
    /// A write whose outcome is unknown does not keep other writers out.
    case claimOff = "claim-off"
    /// A tool that writes does not declare the names that it only reads.
    case readsOff = "reads-off"
}
