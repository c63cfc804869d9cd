import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// When a client next offers to delete idle counters, and the sweep that it has begun.
struct SweepSchedule: Sendable {
    /// A short process would end in the middle of its sweep, and keep the others from theirs.
    static let delay: Duration = .seconds(600)
    /// The time between two sweeps of a cluster.
    static let interval: Duration = .seconds(6 * 3600)

    var due: Instant?
    var task: OwnedTask?
}

/// Agents lock a new name for each order or customer. So the clients that check writes delete the counters of names
/// whose versions have expired, without an operator.
extension LockCluster {
    func sweepIfDue() {
        let now: Instant = runtime.now
        sweeps.withLock { schedule in
            guard let due = schedule.due else { return schedule.due = now.advanced(by: SweepSchedule.delay) }
            guard due <= now else { return }
            schedule.due = now.advanced(by: SweepSchedule.interval)
            schedule.task = runtime.own { [weak self] in await self?.sweep(olderThan: self?.versionLifetime) }
        }
    }

    /// Does nothing if another client has begun a sweep within the interval. Two sweeps at once would do no harm.
    func sweep(olderThan idle: Duration?) async {
        let lifetime: RedisArgument = RedisArgument(SweepSchedule.interval.milliseconds)
        guard let idle, let node = nodes.first(where: { $0.votingRunID != nil }),
            (try? await node.client.send(RedisCommand("SET", keys.sweep, "", "NX", "PX", lifetime)))?.isNull == false
        else { return }
        _ = try? await Self.forgetIdle(configuration, olderThan: idle, transport: transport, runtime: runtime)
    }
}
