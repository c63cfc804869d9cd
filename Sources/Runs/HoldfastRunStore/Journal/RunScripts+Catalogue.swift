import HoldfastJobs
package import HoldfastRedis

extension RunScripts {
    /// Every script of this module, for reviewers and for the linter.
    package static let catalogue: [RedisScript] = [
        AgentRuns.sendScript, RunStore.jumpScript, AgentRuns.recipientScript, ParkingScripts.park,
        ParkingScripts.unpark, ParkingScripts.list, ParkingScripts.below, Effects.markScript, AgentRuns.voteScript,
        ArchiveGate.locate,
        ArchiveGate.describe, CheckpointScripts.use, CheckpointScripts.schedule, CheckpointScripts.due,
        CheckpointScripts.expire, CheckpointScripts.unlist, CheckpointScripts.export, CapLedgers.reserve,
        CapLedgers.giveBack, CapLedgers.read, ControlScripts.confirm, ControlScripts.replace, ControlScripts.wake,
        RunStore.scanScript, RunStore.replaceFieldsScript, RunStore.replaceEntriesScript, StoreCipher.record,
        RunStore.forgetScript, RunIndexScript.update, create, append, decide, cancel, wake, reopen, remove,
        RunStore.attachScript, RunStore.awaitClaimScript, RunStore.renewScript, RateLine.reserve, RateLine.leave,
        RunConcurrency.admit, OwnerScripts.attach, OwnerScripts.handBack, OwnerScripts.countCrash,
        OwnerScripts.leaveLine, OwnerScripts.evict, OwnerScripts.adopt, OwnerScripts.attendance, RouteScripts.announce,
        RouteScripts.forward, RouteScripts.offer, RouteScripts.refuse, RunStore.abandonScript, RunStore.awaitScript,
        SharedGates.enter, SharedGates.settle, SharedGates.request, SharedGates.leave, RunStore.markScript,
        UsedIDs.forget, UsedIDs.forgetOld, RunStore.takeBackScript,
        StreamScripts.append, StreamScripts.read, UnfinishedScripts.dismiss, UnfinishedScripts.settle,
    ]
}

extension RedisScript {
    /// A script of runs. It may use the names of ``RunStoreKey``, and those of the scripts of jobs.
    /// - Parameter parameters: The names of the arguments behind the prefix, separated by spaces, for `$arg.name`.
    package convenience init(
        ofRuns name: String, parameters: String = "", contract: String = "", file: String = #fileID, line: Int = #line,
        _ code: String
    ) {
        let arguments = LuaNames.list("arg", of: "ARGV", from: 2, parameters.split(separator: " ").map(String.init))
        let names = Lua.names + RunStoreKey.luaNames + arguments
        self.init(name: name, names: names, contract: contract, file: file, line: line, "\(code)")
    }
}
