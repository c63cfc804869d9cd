/// The code with which a lock script answers, as `{code, value}`. A single integer is the value, with ``done``.
enum LockReply: Int64, Sendable, CaseIterable {
    case done = 1
    /// The node had lost the lease and has set it again, or it gives a waiter its earlier rank.
    case restored = 2
    /// Another owner has the lock, or this one no longer has it. The value is the ms left, or -1.
    case refused = 0
    /// This incarnation of the node may not vote.
    case mayNotVote = -1
    /// The TTL exceeds the cluster's maximum, which is the value.
    case ttlTooLong = -2
    case heldByReaders = -3
    /// An earlier ticket is in the way.
    case notItsTurn = -4
    /// A waiter is refused, and its ticket keeps others from another of its names that is free.
    case blocksOthers = -5
    /// The node's counter or floor, which is the value, is above the number with which the holder restores its lease.
    case ahead = -6
    /// An operator has revoked the lease.
    case revoked = -7
    /// The request's ``VoterView`` has a superseded server. The value is its place.
    case superseded = -8
}

/// The first word of an answer of ``LockScripts/admitStore`` or ``LockScripts/chooseNodes``.
enum StoreReply: String, CaseIterable {
    case voting, waiting, unclaimed, other, moving, member, clock, restarted, recorded
}
