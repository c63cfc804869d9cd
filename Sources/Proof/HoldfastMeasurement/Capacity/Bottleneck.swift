import HoldfastRuntime
import HoldfastTerminal

/// What has limited a load, and the measurements that show it.
package struct Bottleneck: Sendable, Encodable {
    package enum Kind: String, Sendable, Encodable {
        case errors = "the errors of the work"
        case deadWorker = "the death of a worker"
        case slowWork = "the slowest operations"
        case followUps = "the jobs that the work enqueues"
        case quota = "a container's CPU quota"
        case contendedLock = "a contended lock"
        case commitLock = "the commit lock of a database"
        case slots = "the workers' slots"
        case serverCPU = "a server's CPU"
        case fsync
        case network = "the network"
        case generator = "the load generator"
        case machine = "this machine's CPUs"
        case unknown
    }

    /// What was measured before the first stage, without a load.
    package struct Idle: Sendable {
        /// The time of one operation, from when it is due to its end, and the part of that at work.
        package var whole: Duration
        package var working: Duration
        /// The part of the whole in which only the jobs ran that the operation had enqueued.
        package var followUps: Duration = .zero
        /// A round trip to the store, or to a majority of the lock nodes.
        package var roundTrip: Duration = .zero
        /// The time that a write takes longer than a `PING`, on servers that sync each write.
        package var sync: Duration = .zero

        package init(whole: Duration, working: Duration) {
            self.whole = whole
            self.working = working
        }
    }

    /// A CPU that is busy for this share of a stage is full for a part of it.
    private static let saturated: Double = 0.85

    /// A lock that is held for this share of the time has a queue. It is free while it passes to the next holder.
    private static let queueing = 0.7

    /// From this share of a full machine on, the load generator takes much from what it measures.
    private static let intrusive: Double = 0.2

    /// A quota is the limit if it has stopped the container in this share of its periods.
    private static let throttling: Double = 0.25

    package let kind: Kind
    package let evidence: String

    /// Judges the stages that broke, from the lowest rate up, until one shows a cause.
    /// - Returns: Nil if no stage broke.
    package static func of(_ stages: [CapacityStage], _ traits: LoadTraits, idle: Idle) -> Bottleneck? {
        let broken = stages.filter { $0.verdict != .held }.sorted { $0.rate < $1.rate }
        guard let highest = broken.last else { return nil }
        // A stall can break a low rate at which nothing is full.
        let best = stages.filter { $0.verdict == .held }.map(\.rate).max() ?? 0
        let above = broken.filter { $0.rate >= min(best, highest.rate) }
        let causes = above.compactMap { saturation(in: $0, traits, idle) }
        // Other programs may fill the CPUs at any rate, and some causes show only well above the knee.
        let isBusy = causes.first?.kind == .machine || causes.first?.kind == .generator
        let telling: [Kind] =
            [.errors, .deadWorker, .quota, .commitLock] + (causes.first?.kind == .machine ? [.slots] : [])
        if isBusy, let cause = causes.first(where: { telling.contains($0.kind) }) { return cause }
        return causes.first
            ?? waits(in: highest, traits, idle)
            ?? Bottleneck(kind: .unknown, evidence: doubt(about: highest, idle))
    }

    /// Finds a resource that was full.
    private static func saturation(in stage: CapacityStage, _ traits: LoadTraits, _ idle: Idle) -> Bottleneck? {
        func found(_ kind: Kind, _ fact: String) -> Bottleneck {
            Bottleneck(kind: kind, evidence: "At \(BenchText.amount(stage.rate)) a second, \(fact).")
        }
        let use = stage.use
        let work = stage.working.percentile(50) ?? .zero
        if let worker = use.deadWorkers.first {
            let others = use.deadWorkers.count > 1 ? " and \(use.deadWorkers.count - 1) more" : ""
            return found(.deadWorker, "the worker \(worker)\(others) had ended since the search began")
        }
        if stage.verdict == .errors {
            return found(.errors, "\(stage.errors) of \(stage.due) failed, the first with: \(stage.firstError ?? "")")
        }
        if stage.retried * 100 > stage.due {
            return found(.errors, "\(stage.retried) of \(stage.due) had to be tried again")
        }
        if use.commitLock >= queueing {
            return found(.commitLock, "strict writes held it alone for \(percent(use.commitLock)) of a second")
        }
        if stage.hasFollowUpBacklog {
            return found(.followUps, "they went on long after the last \(traits.kind.rawValue)")
        }
        if stage.verdict == .slow, stage.isWorkSlow, use.throttled < throttling {
            let longest = stage.working.percentile(100) ?? .zero
            return found(.slowWork, "most took \(work.shown), but some up to \(longest.shown), without their wait")
        }
        if traits.isContended, stage.verdict == .backlog, stage.meanAtWork >= 0.5 {
            return found(.contendedLock, "the lock was held for \(percent(stage.meanAtWork)) of the time")
        }
        // Work that gets slower under load waits for something else, and fills the slots only for that reason.
        if traits.kind != .locks, let slots = stage.busySlots, work <= idle.working * 1.5 {
            let advice =
                use.machine >= saturated ? ". This machine's CPUs were full too, so more slots may not help" : ""
            return slowServers(traits, idle)
                ?? found(.slots, "\(slots.counted("slot")) stayed busy with work of \(work.shown) each" + advice)
        }
        if use.throttled >= throttling {
            return found(
                .quota, "the kernel stopped this container in \(percent(use.throttled)) of the quota's periods")
        }
        if let server = use.busiestServer, use.server >= saturated {
            return found(.serverCPU, "the main thread of \(name(server)) was busy for \(percent(use.server))")
        }
        if use.generatorThread >= saturated || use.generator >= saturated {
            return found(
                .generator,
                "it used \(percent(use.generator)) of all CPUs, and its busiest thread \(percent(use.generatorThread))"
                    + " of one")
        }
        guard use.machine >= saturated else { return nil }
        let shares = "the CPUs were \(percent(use.machine)) busy, and the benchmark used \(percent(use.generator))"
        return use.generator >= intrusive
            ? found(.generator, shares + ". Run it on a machine of its own")
            : found(.machine, shares + ". Workers, servers or other programs used the rest")
    }

    /// Finds what the operations have waited for while no CPU was full.
    private static func waits(in stage: CapacityStage, _ traits: LoadTraits, _ idle: Idle) -> Bottleneck? {
        if traits.isContended, stage.verdict == .backlog {
            return Bottleneck(kind: .contendedLock, evidence: "Its wait queue grew while no CPU was full.")
        }
        if traits.kind == .locks, stage.verdict == .backlog, stage.isSubmittedLate {
            let cause = slowServers(traits, idle).map { " \($0.evidence)" } ?? ""
            return Bottleneck(
                kind: .generator,
                evidence: "All \(traits.callers.counted("client")) were busy: raise --clients." + cause)
        }
        return slowServers(traits, idle)
    }

    /// Names the disk or the network if it takes half of an operation's time. Below a millisecond, a round trip is
    /// mostly work of the CPUs.
    private static func slowServers(_ traits: LoadTraits, _ idle: Idle) -> Bottleneck? {
        let (kind, time, what): (Kind, Duration, String) =
            idle.sync > idle.roundTrip ? (.fsync, idle.sync, "synced write") : (.network, idle.roundTrip, "round trip")
        guard time >= .milliseconds(1), time * traits.roundTrips * 2 >= idle.whole else { return nil }
        return Bottleneck(
            kind: kind,
            evidence: "A \(what) takes \(time.shown). An operation waits for at least \(traits.roundTrips), and takes "
                + "\(idle.whole.shown) without a load.")
    }

    private static func doubt(about stage: CapacityStage, _ idle: Idle) -> String {
        let rate = "At \(BenchText.amount(stage.rate)) a second"
        if let work = stage.working.percentile(50), work > idle.working * 1.5, work > .milliseconds(1) {
            return "\(rate), the work took \(work.shown), and \(idle.working.shown) without a load. It waits for "
                + "something that the benchmark cannot see, such as a lock, a database or the workers' CPUs."
        }
        let server = stage.use.busiestServer.map { "\(name($0)) was \(percent(stage.use.server)) busy" }
        return "\(rate), \(server ?? "no server told its CPU time"), and this machine \(percent(stage.use.machine)). "
            + "The benchmark cannot see the CPUs of workers on other machines."
    }

    private static func name(_ role: String) -> String { role == "store" ? "the store" : role }

    static func percent(_ share: Double) -> String { "\(Int((min(1, share) * 100).rounded()))%" }
}
