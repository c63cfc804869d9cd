/// A kind of fault that a scenario injects repeatedly.
package struct FaultSpec: Sendable, Hashable {
    package enum Kind: String, Sendable, Hashable, Codable, CaseIterable {
        /// The process is killed by SIGKILL. Workers are replaced, and nodes are started again.
        case kill
        /// The process is paused by SIGSTOP, and resumed later by SIGCONT.
        case pause
        /// The program that a worker runs for a job is killed by SIGKILL. The worker is not.
        case killProgram = "kill-program"
        /// Data arrives late.
        case delay
        /// No data passes in either direction until the link is healed. Then all of it arrives late.
        case stall
        /// Requests are lost. When the link is healed, its connections are closed.
        case dropRequests = "drop-requests"
        /// Requests arrive and are executed, but their replies are lost.
        case dropReplies = "drop-replies"
        /// Requests arrive only when the link is healed, after their senders have given up. Replies pass.
        case lateRequests = "late-requests"
        /// Connections are reset, including new ones, until the link is healed.
        case reset
        /// Connections are reset, and new ones are refused, until the link is healed.
        case refuse
        /// The wall clock of a node jumps forward by `by`, and back at the end.
        case clockForward = "clock-forward"
        /// The wall clock of a node jumps back by `by`, and forward at the end.
        case clockBack = "clock-back"
        /// The wall clock of a node runs five times as fast.
        case clockFast = "clock-fast"
        /// The wall clock of a node runs at a fifth of its speed.
        case clockSlow = "clock-slow"
        /// A node has no memory for further writes and refuses them.
        case memoryLimit = "memory-limit"
        /// A node restarts with little memory and a policy that evicts keys, including its promises.
        case evict
        /// A node's writes fail because its disk is full.
        case diskFull = "disk-full"
        /// A node's writes are not synced to disk, because fsync fails.
        case fsyncError = "fsync-error"
        /// The kernel drops the packets to a node. TCP sends them again when the fault is over.
        case kernelDropRequests = "kernel-drop-requests"
        /// The kernel drops the packets from a node.
        case kernelDropReplies = "kernel-drop-replies"
        /// Another worker joins with a different list of lock nodes.
        case otherNodes = "other-nodes"
        /// The store's replicas fall behind, its clients lose their connections, and then its primary is killed.
        case lag
        /// The store's primary loses its replicas and Sentinels, but keeps its clients.
        case cutOff = "cut-off"
        /// A Sentinel or a replica is told to replace the store's primary, which lives on.
        case failover
        /// All servers of the store are killed, and lose what they have not synced to disk.
        case powerFailure = "power-failure"
        /// The store's partition moves to another shard, and rests halfway.
        case reshard
        /// A move of the store's partition stops halfway, and is taken back as by `redis-cli --cluster fix`.
        case reshardFix = "reshard-fix"
        /// A move of the store's partition stops halfway, the old shard fails over, and the move is finished.
        case reshardFailover = "reshard-failover"
        /// A node is away for a time, and comes back with its data.
        case reboot
        /// A node is away for a time, and an empty server comes back at its address.
        case replace
        /// An empty server gets a node's place while the old one runs on, and the workers restart one after the other.
        case supersede
        /// All nodes stand still, while the leaders' leases can survive that.
        case freeze
        /// The clients' password changes on the nodes and in their file, and their connections are closed.
        case rotatePassword = "rotate-password"
        /// The locks move to a cluster with two more nodes, and the workers are restarted with its list.
        case move

        /// Whether the fault is a step of an operator, who takes it only when the doctor allows it.
        package var isOfMaintenance: Bool { stopsOneNode || [.freeze, .rotatePassword, .move].contains(self) }

        /// Whether the fault is a step of maintenance in which one node goes down.
        var stopsOneNode: Bool { self == .reboot || self == .replace || self == .supersede }

        /// Whether the fault moves a partition of a Redis Cluster.
        package var isOfShards: Bool { self == .reshard || self == .reshardFix || self == .reshardFailover }

        /// Whether the fault affects only a store with replicas.
        package var isOfReplicas: Bool { [.lag, .cutOff, .failover, .reshardFailover].contains(self) }

        /// Whether the fault affects the links between workers and servers.
        package var isOfNetwork: Bool {
            switch self {
            case .delay, .stall, .dropRequests, .dropReplies, .lateRequests, .reset, .refuse: true
            default: false
            }
        }

        /// Whether the fault needs the library between a server and its disk.
        package var isOfDisk: Bool { self == .diskFull || self == .fsyncError }

        /// Whether the fault uses packet rules of the kernel.
        package var isOfKernel: Bool { self == .kernelDropRequests || self == .kernelDropReplies }

        /// Whether the fault affects workers, or starts one.
        package var isOfWorkers: Bool {
            switch self {
            case .kill, .pause, .killProgram, .otherNodes: true
            default: false
            }
        }

        /// Whether the fault affects the clocks of lock nodes.
        package var isOfClock: Bool {
            switch self {
            case .clockForward, .clockBack, .clockFast, .clockSlow: true
            default: false
            }
        }
    }

    /// The target of a fault.
    package enum Target: Sendable, Hashable {
        /// A worker, chosen at random when the fault is due.
        case worker
        /// One lock node.
        case node
        /// The largest number of nodes that can fail while a quorum remains.
        case minority
        /// The smallest number of nodes whose failure prevents a quorum.
        case majority
        /// All lock nodes.
        case all
        /// For links only: each worker can reach a different majority of the nodes.
        case ring
        /// The node with this name.
        case named(String)
        /// The store's primary.
        case store
    }

    /// The state in which a killed node restarts.
    package enum Restart: String, Sendable, Hashable, Codable, CaseIterable {
        case data
        /// Without its data, as after the loss of a disk.
        case empty
        /// Without the last bytes of its append-only file, as after a power failure without `appendfsync always`.
        case cut
        /// With an earlier state of its data, as from a backup.
        case snapshot

        /// With what, in words.
        var words: String {
            switch self {
            case .data: "its data"
            case .empty: "nothing"
            case .cut: "the newest bytes of its file gone"
            case .snapshot: "an old snapshot of its data"
            }
        }
    }

    /// How the node list of another worker differs.
    package enum NodeList: String, Sendable, Hashable, Codable, CaseIterable {
        /// It contains only a majority of the nodes.
        case shorter
        /// It contains all nodes, each in the position of its neighbour.
        case turned
        /// It contains all nodes, two of them with swapped positions.
        case swapped
    }

    /// The times of a fault.
    package enum Rhythm: Sendable, Hashable {
        /// Once in each interval of this length, at a moment determined by the seed.
        case every(Duration)
        case at([Duration])
    }

    package var kind: Kind
    package var target: Target
    package var rhythm: Rhythm
    /// The named points of the protocol at which workers are hit, used in turn; nil for any point.
    package var points: [String?] = [nil]
    /// The durations of the fault, used in turn. The seed determines the value within each range.
    package var spans: [ClosedRange<Duration>] = [.seconds(1) ... .seconds(2)]
    /// The maximum delay of data, which is chosen at random for each piece; or the distance by which a clock jumps.
    package var extent: Duration = .milliseconds(100)
    /// The kinds of restart, used in turn.
    package var restarts: [Restart] = [.data]
    /// The kinds of node lists, used in turn.
    package var lists: [NodeList] = NodeList.allCases

    package init(_ kind: Kind, on target: Target, _ rhythm: Rhythm) {
        self.kind = kind
        self.target = target
        self.rhythm = rhythm
    }

    /// The name of the fault in verdicts and reports.
    package var title: String {
        switch target {
        case .worker: "\(kind.rawValue) worker"
        case .node: "\(kind.rawValue) node"
        case .minority: "\(kind.rawValue) minority of nodes"
        case .majority: "\(kind.rawValue) majority of nodes"
        case .all: "\(kind.rawValue) all nodes"
        case .ring: "\(kind.rawValue) ring of links"
        case .store: "\(kind.rawValue) store"
        case .named(let name): "\(kind.rawValue) \(name)"
        }
    }
}
