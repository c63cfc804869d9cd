public import HoldfastRedis

/// Every script of the job system. Give ``all`` to the client: it loads them on each new connection, so a call costs
/// one short command.
public enum JobScripts {
    /// The oldest Redis that has ZMSCORE, ZRANDMEMBER, HRANDFIELD and BLMOVE.
    static let minimumVersion = "6.2"
    static let feature = "the job queue"

    public static let all: [RedisScript] =
        [
            enqueue, take, complete, renew, repair, promote, returnLostTakes, register, heartbeat, deregister, ring,
            migrate, forfeit,
        ] + operating + producing + cron

    /// Every script of this module, for reviewers and for the linter.
    package static let catalogue: [RedisScript] = all + [enqueueCopies, findLost, limitToOnce]

    /// The scripts of producers and handlers, besides ``enqueue``.
    static let producing: [RedisScript] = [
        newestResult, saveMeta, sweep, refill, wake, review, stage, settle, IDReservation.reserve,
        IDReservation.release,
    ]

    /// The scripts of operators.
    static let operating: [RedisScript] = [
        cancel, requeue, requeueFailed, statuses, delete, empty, forget, measure, stop, listLimits,
    ]
}
