import HoldfastRedis

@testable import HoldfastBridge
@testable import HoldfastCelery
@testable import HoldfastChaos
@testable import HoldfastCommands
@testable import HoldfastDocuments
@testable import HoldfastFencing
@testable import HoldfastHummingbird
@testable import HoldfastJobs
@testable import HoldfastLocks
@testable import HoldfastResources
@testable import HoldfastRunArchive
@testable import HoldfastRunStore

/// Every Lua script of the product. `LuacheckTests` fails if one is missing.
enum Scripts {
    static let all = runs + jobs + locks + others

    static let runs: [RedisScript] = [
        AgentRuns.sendScript, RunStore.jumpScript, AgentRuns.recipientScript,
        ParkingScripts.park, ParkingScripts.unpark, ParkingScripts.list, Effects.markScript,
        AgentRuns.voteScript, ArchiveGate.locate,
        ArchiveGate.describe, CheckpointScripts.use, CheckpointScripts.schedule, CheckpointScripts.due,
        CheckpointScripts.expire, CheckpointScripts.unlist, CheckpointScripts.export, CapLedgers.reserve,
        CapLedgers.giveBack, CapLedgers.read, ControlScripts.confirm, ControlScripts.replace, ControlScripts.wake,
        RunStore.scanScript, RunStore.replaceFieldsScript, RunStore.replaceEntriesScript, StoreCipher.record,
        RunStore.forgetScript, RunIndexScript.update, RunScripts.create, RunScripts.append, RunScripts.decide,
        RunScripts.cancel, RunScripts.wake, RunScripts.reopen, RunScripts.remove, RunStore.attachScript,
        RunStore.awaitClaimScript, RunStore.renewScript, RateLine.reserve, RateLine.leave, RunConcurrency.admit,
        OwnerScripts.attach, OwnerScripts.handBack, OwnerScripts.countCrash, OwnerScripts.leaveLine, OwnerScripts.evict,
        OwnerScripts.adopt,
        OwnerScripts.attendance, RouteScripts.announce, RouteScripts.forward, RouteScripts.offer, RouteScripts.refuse,
        RunStore.abandonScript, RunStore.awaitScript, SharedGates.enter, SharedGates.settle, SharedGates.request,
        SharedGates.leave, RunStore.markScript, StreamScripts.append, StreamScripts.read, ArchiveScripts.begin,
        ArchiveScripts.lease, ArchiveScripts.intend, ArchiveScripts.withdraw, ArchiveScripts.note,
        ArchiveScripts.detach, ArchiveScripts.attach, ArchiveScripts.supersede, ArchiveScripts.snapshot,
        ArchiveScripts.evict, ArchiveScripts.restore, ArchiveScripts.settle, ArchiveScripts.offer,
    ]

    static let jobs: [RedisScript] = [
        IDReservation.reserve, IDReservation.release, JobScripts.stage, JobScripts.settle, JobScripts.cancel,
        JobScripts.stop, JobScripts.delete, JobScripts.complete, JobScripts.cronDefine, JobScripts.cronRemove,
        JobScripts.cronPause, JobScripts.cronDue, JobScripts.cronTick, JobScripts.enqueue, JobScripts.enqueueCopies,
        JobScripts.renew, JobScripts.repair, JobScripts.refill, JobScripts.listLimits, JobScripts.promote,
        JobScripts.sweep, JobScripts.empty, JobScripts.measure, JobScripts.newestResult, JobScripts.statuses,
        JobScripts.saveMeta, JobScripts.requeue, JobScripts.findLost, JobScripts.requeueFailed, JobScripts.take,
        JobScripts.ring, JobScripts.returnLostTakes, JobScripts.wake, JobScripts.register, JobScripts.heartbeat,
        JobScripts.deregister, JobScripts.forget,
    ]

    static let locks: [RedisScript] = [
        LockScripts.prepare, LockScripts.notice, LockScripts.distrust, LockScripts.admit, LockScripts.forget,
        LockScripts.level, LockScripts.sift, LockScripts.permissions, LockScripts.trialWrite, LockScripts.census,
        LockScripts.withdraw, LockScripts.reserve, LockScripts.releaseReserved, LockScripts.inspect,
        LockScripts.inspectLines, MarkLog.script, LockScripts.draw, LockScripts.queue, LockScripts.leave,
        LockScripts.grantShared, LockScripts.confirmShared, LockScripts.extendShared, LockScripts.releaseShared,
        LockScripts.together, LockScripts.grant, LockScripts.confirm, LockScripts.extend, LockScripts.keep,
        LockScripts.release, LockScripts.vacant, LockScripts.admitStore, LockScripts.chooseNodes, LockScripts.beginMove,
        LockScripts.finishMove, LockScripts.readVersions, LockScripts.claim, LockScripts.closeClaims,
    ]

    static let others: [RedisScript] = [
        StoredMap.writeScript, StoredMap.readScript,
        FencedMap.range, RedisBroker.send, StoreMemory.script, FactScripts.reseal,
        FactScripts.get, FactScripts.put, FactScripts.delete, FactScripts.page, FactScripts.addVectors,
        FactScripts.search, FactScripts.namespaces, FactScripts.erase, FactScripts.copy, JobEffects.happen,
        ResourceScripts.raise, ResourceScripts.begin, ResourceScripts.read, ResourceScripts.apply, RequestScripts.begin,
        RequestScripts.renew, RequestScripts.complete, RequestScripts.abandon, RequestScripts.raise,
        LedgerScripts.create, LedgerScripts.fenced.open, LedgerScripts.fenced.commit,
    ]
}
