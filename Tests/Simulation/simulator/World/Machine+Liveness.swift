import HoldfastProcess
import HoldfastRuntime

/// Two of three processes share a host, where they see each other's locks.
extension Machine: LivenessRuntime, LivenessLocks {
    private var sharesHost: Bool { hostName.utf8.reduce(0, &+) % 3 != 0 }

    var liveness: any LivenessLocks { self }

    func hold(_ name: String, for owner: String) -> LivenessLock? {
        guard sharesHost else { return nil }
        world.livenessLocks[name] = (self, owner)
        return LivenessLock(identity: name, path: "") { world.livenessLocks[name] = nil }
    }

    func abandoned() -> [String: String] {
        let free = world.livenessLocks.filter { _, lock in
            lock.holder.isDead || world.mutant == .silenceCountsAsDeath && lock.holder.frozenUntil > world.now
        }
        return sharesHost ? free.mapValues(\.owner) : [:]
    }
}
