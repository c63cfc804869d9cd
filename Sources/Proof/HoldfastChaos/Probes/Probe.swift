/// A directed test for one known way in which locks go wrong. Random faults rarely provoke these.
enum Probe: String, Sendable, CaseIterable {
    case contention
    case lateRelease = "late-release"
    case lateExtension = "late-extension"
    case lapsedWrite = "lapsed-write"
    case lostReply = "lost-reply"
    case minority
    case restart

    /// The name of its verdict.
    var guarantee: String {
        switch self {
        case .contention: "probe: a held lock is refused"
        case .lateRelease: "probe: a late release frees nothing"
        case .lateExtension: "probe: a late extension is refused"
        case .lapsedWrite: "probe: a lapsed holder cannot write"
        case .lostReply: "probe: a lost reply does no harm"
        case .minority: "probe: a minority cannot grant"
        case .restart: "probe: a restarted node does no harm"
        }
    }

    /// Whether the library has what the probe tests, and the user has chosen faults of its kind.
    func applies(to library: Verification.Library, nodes: Int, faults: [Verification.Fault]) -> Bool {
        switch self {
        case .contention, .lateRelease: true
        case .lateExtension: library.extends
        case .lapsedWrite: library.issuesTokens || faults.contains(.pause)
        case .lostReply: faults.contains(.dropReplies)
        case .minority: nodes > 1 && faults.contains(.reset)
        case .restart: faults.contains(.reset)
        }
    }
}

/// A mistake that a probe has found, with its usual repair.
struct LockMistake: Error, Sendable {
    let what: String
    let repair: String

    var sentence: String { "\(what). Repair: \(repair)" }

    static let grantsHeldLock: LockMistake = LockMistake(
        what: "the lock was granted while another client held it",
        repair: "take it with one SET … NX PX, and let a refused client delete only its own value")
    static let releaseWithoutCompare: LockMistake = LockMistake(
        what: "a holder whose lease had ended released the lock of the next holder, as a plain DEL does",
        repair: "store a random value for each lease, and compare and delete it in one script")
    static let extensionWithoutCompare: LockMistake = LockMistake(
        what: "a holder whose lease had ended extended the lock of the next holder, as a plain PEXPIRE does",
        repair: "compare the lease's value and extend it in one script")
    static let noTokens: LockMistake = LockMistake(
        what: "a holder whose lease had ended overwrote the next holder's data, because the lock has no fencing tokens",
        repair: "issue a growing token with each grant, and let the resource refuse smaller ones")
    static let tokenDoesNotGrow: LockMistake = LockMistake(
        what: "the holder after an expired lease got no larger token",
        repair: "count tokens in a key that does not expire with the lock")
    static let fenceIgnoresToken: LockMistake = LockMistake(
        what: "the register accepted a write with a smaller token than it had seen",
        repair: "raise its fence at each read and write, and compare the token in the same step as the write")
    static let lockNeverExpires: LockMistake = LockMistake(
        what: "the lock stayed taken after the reply to its acquisition was lost",
        repair: "set the value and its expiry in one command, SET … NX PX")
    static let lostReplyGrants: LockMistake = LockMistake(
        what: "a client whose reply was lost got a lock that another client held",
        repair: "count a node without an answer as a refusal, and afterwards trust or delete only your own value")
    static let minorityGrants: LockMistake = LockMistake(
        what: "two clients that reach different nodes both got the lock",
        repair: "require more than half of all nodes, also of those that do not answer")
    static let restartForgets: LockMistake = LockMistake(
        what: "a node that restarted granted a lock that was still held",
        repair: "set appendonly yes and appendfsync always, or keep a restarted node out for the longest lease")
    static let restartBreaksClient: LockMistake = LockMistake(
        what: "a client could not take and release a lock after the nodes had restarted",
        repair: "connect again after an error, and send a script's source after NOSCRIPT")
}
