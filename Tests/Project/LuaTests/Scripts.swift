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
    static let all = runs + JobScripts.catalogue + LockScripts.catalogue + others

    static let runs: [RedisScript] = RunScripts.catalogue + ArchiveScripts.catalogue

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
