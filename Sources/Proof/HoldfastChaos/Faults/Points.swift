import HoldfastAgents
import HoldfastLocks
import HoldfastResources

/// The named points at which chaos strikes.
enum Points {
    /// An agent's call is known, and its effect has not begun.
    static let decided = AgentPoint.decided
    /// An agent's call has had its effect, and nobody was told.
    static let acted = AgentPoint.effected
    /// Further nodes are about to be asked for a lock.
    static let asking = LockPoint.asking
    /// A majority granted unequal numbers, and the token is about to be written back.
    static let confirming = LockPoint.confirming
    /// A lock is granted, and its holder has not been told.
    static let granted = LockPoint.granted
    /// A transfer has read its balances, and writes the new ones next.
    static let opened = Ledger.opened
    /// A transfer is written, and nobody was told.
    static let committed = Ledger.committed
    /// The shop has got an agent's order, and nobody was told.
    static let ordered = "order.placed"
    /// A holder has raised the fence and read, and writes next.
    static let raised = "register.raised"
    /// A holder has written, and still holds the lock.
    static let written = "register.written"
    /// A write of records has passed every check, and is on its way.
    static let sending: String = "record.sending"
    /// Records are written, and nobody was told.
    static let stored: String = "record.stored"
    /// A job has begun, and has had no effect.
    static let begun = "job.begun"
    /// A job has had its effect, and is not completed.
    static let effected = "job.effected"
    /// A job's program runs, and has had no effect.
    static let programBegun = "program.begun"
    /// A job's program has had its effect, and has not ended.
    static let programEffected = "program.effected"

    /// A Python worker is between two calls in the function of a step, or in a block that holds a lock.
    static let inside: String = "step.inside"
    /// The place in an application's jobs and steps that has been hit least: the end of a function, or the call that
    /// follows an effect.
    static let aimed: String = "aimed"
    /// The beginning of the points that an application names itself.
    static let ownPrefix: String = "app."

    /// Whether an application can have a point of this name. It becomes a part of a file's name.
    static func isOwn(_ point: String) -> Bool { point.wholeMatch(of: /app\.[A-Za-z0-9_.-]{1,100}/) != nil }

    /// Those to which a program comes, and no worker.
    static let ofPrograms = [programBegun, programEffected]

    /// Those to which the processes of a user's application come.
    static let ofApplications: [String] = [aimed, effected, decided, inside, acted, asking, confirming, granted]

    static func reached(by workload: Workload.Kind) -> [String] {
        let ofLocks: [String] = [asking, confirming, granted]
        return switch workload {
        case .jobs: [begun, effected] + ofPrograms
        case .agents: ofLocks + [decided, acted, opened, committed, ordered]
        case .races: ofLocks + [decided, acted, sending, stored]
        case .counter, .election, .leader, .readers: ofLocks + [raised, written]
        }
    }

    static let all =
        [decided, acted, asking, confirming, granted, opened, committed, ordered, raised, written, sending, stored]
        + [aimed, inside, begun, effected] + ofPrograms
}
