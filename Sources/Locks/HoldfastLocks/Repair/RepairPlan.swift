/// The decisions that bring a lease back to the nodes that lack it, as a value; see ``LockScripts/raise``.
struct RepairPlan: Sendable {
    enum Step: Sendable, Equatable {
        /// Ask these nodes to set the lease again, unless they have counted beyond the level.
        case restore(level: FencingToken, nodes: NodeSet)
        /// Ask all nodes to store the level.
        case raise(to: FencingToken)
        /// Another client's attempt has a node, and will give it back.
        case pause
        case done
    }

    /// What the nodes answered to ``Step/restore(level:nodes:)``.
    struct Answers: Sendable, Equatable {
        /// The nodes that answered, and still lack the lease.
        var lacking: NodeSet = []
        /// The largest counter or floor of those that are above the level.
        var ahead: FencingToken?
    }

    /// The next renewal tries again, so a node that stays taken costs a bounded number of rounds.
    private static let mostAttempts: Int = 8
    private static let largestMargin: Int64 = 1 << 14

    /// The holder's token, or the largest level that a majority has stored.
    private(set) var level: FencingToken
    private(set) var step: Step
    private var lacking: NodeSet
    private var attempts: Int = 0
    /// How far the next level is above the node's counter. It grows while standbys count faster than the holder raises,
    /// and begins at zero, so that tokens have small gaps and readers settle on one level.
    private var margin: Int64 = 0

    init(level: FencingToken, lacking: NodeSet) {
        self.level = level
        self.lacking = lacking
        step = lacking.isEmpty ? .done : .restore(level: level, nodes: lacking)
    }

    mutating func restored(_ answers: Answers) {
        lacking = answers.lacking
        attempts += 1
        if lacking.isEmpty || attempts >= Self.mostAttempts {
            step = .done
        } else if let ahead = answers.ahead {
            let wanted = min(max(ahead, level), .maximum).rawValue + margin
            // A reader's level stays odd, so that the next reader shares it.
            step = .raise(to: FencingToken(rawValue: wanted + (wanted - level.rawValue) % 2))
            margin = min(max(margin * 16, 64), Self.largestMargin)
        } else {
            step = .pause
        }
    }

    /// - Parameter isStored: Whether a majority has stored the level. Without that, no node may be restored with it.
    mutating func raised(isStored: Bool) {
        guard isStored, case .raise(let stored) = step else {
            step = .done
            return
        }
        assert(stored >= level, "a level never sinks")
        level = stored
        step = .restore(level: level, nodes: lacking)
    }

    mutating func paused() { step = .restore(level: level, nodes: lacking) }
}

/// Collects the answers to ``RepairPlan/Step/restore(level:nodes:)``.
struct RestoreMachine: RoundMachine {
    private var missing: Int
    private var answers: RepairPlan.Answers = RepairPlan.Answers()

    init(asked: Int) { missing = asked }

    mutating func receive(_ reply: NodeReply, phase: Int, from node: Int) -> RoundAction<RepairPlan.Answers> {
        switch reply {
        case .answer(.ahead, let number):
            answers.lacking.insert(node)
            answers.ahead = FencingToken(rawValue: max(number, answers.ahead?.rawValue ?? 0))
        case .answer(.refused, _): answers.lacking.insert(node)
        default: break
        }
        missing -= 1
        return missing == 0 ? .done(answers) : .wait
    }

    mutating func expire() -> RoundAction<RepairPlan.Answers> { .done(answers) }
}
