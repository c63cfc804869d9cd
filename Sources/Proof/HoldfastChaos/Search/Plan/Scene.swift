/// One experiment of the search: a situation, and what goes wrong in it.
struct Scene: Sendable, Hashable {
    /// A moment in the life of one command of A's operation.
    struct Point: Sendable, Hashable {
        var node: Int
        /// How many commands the operation has sent to this node before.
        var ordinal: Int
        /// A request is stopped before the server executes it, and a reply before the client reads it.
        var direction: LinkFault.Direction
    }

    enum Disturbance: String, Sendable, CaseIterable {
        /// A stands still for a moment, in which a rival asks for the lock.
        case race
        /// The same, but whoever holds the lock then releases it.
        case release
        /// As `release`, and then a third client takes the lock.
        case handOver = "hand-over"
        /// A stands still until its lease has ended, and a rival takes the lock.
        case pause
        /// The same, but the rival releases the lock before A goes on.
        case longPause = "long pause"
        /// As `pause`, but only the command is held back. A may give up on it.
        case delay
        /// The command or its reply is lost with the connection.
        case loss
        case kill
        /// The node restarts with its data.
        case restart

        /// Whether A stands still from the moment at which the point is reached.
        var stopsClient: Bool { self != .delay && self != .loss }

        /// Whether each command arrives, and before a lease ends.
        var isBrief: Bool { self == .race || self == .release || self == .handOver }

        /// Whether A loses all its connections, if its lock is that of a session.
        var endsSession: Bool { stopsClient && !isBrief }
    }

    struct Strike: Sendable, Hashable {
        var point: Point
        var disturbance: Disturbance
    }

    /// A fault of the nodes that comes before A begins its operation.
    enum Outage: Sendable, Hashable {
        /// No client reaches these nodes.
        case absence([Int])
        /// A reaches only these nodes, and B only the others. A new A has never seen the others.
        case split([Int], isNew: Bool)
        /// All nodes restart with their data.
        case restart
        /// One node of a bare majority restarts without its data.
        case amnesia

        var isAbsence: Bool {
            if case .absence = self { true } else { false }
        }
    }

    var situation: Situation
    var strike: Strike?
    var outage: Outage?
    /// A second disturbance: a connection is lost here. The strike then meets the library's handling of that error.
    var loss: Point?

    init(_ situation: Situation, _ strike: Strike? = nil, outage: Outage? = nil) {
        self.situation = situation
        self.strike = strike
        self.outage = outage
    }

    var disturbances: Int { [strike != nil, outage != nil, loss != nil].count { $0 } }

    /// The rule that the scene's strike is meant to break.
    var rule: LockRule {
        if strike?.disturbance == .kill { return .stuckLock }
        return [.release, .extend].contains(situation.operation) ? .formerHolder : .twoHolders
    }

    var restartsNodes: Bool { strike?.disturbance == .restart || outage == .restart || outage == .amnesia }

    /// Whether no command of A is lost or late, so that A has no excuse for leaving the lock taken.
    var isLossless: Bool { strike?.disturbance.isBrief ?? true && loss == nil && !restartsNodes }

    /// Whether the scene waits for the end of A's lease, which therefore must be short.
    var outlastsLease: Bool {
        if !isLossless || situation.operation == .extend && situation.start == .own { return true }
        return switch situation.start {
        case .overtaken, .superseded: true
        case .abandoned: situation.operation == .wait || situation.mode == .permit
        case .free, .held, .own, .accompanied: false
        }
    }
}
