import HoldfastHistory
import HoldfastProcess
import HoldfastRuntime
import Synchronization

/// Faults of an application's workers that are aimed at the places in its jobs and steps.
extension Injector {
    /// Nil for a fault that is not aimed.
    func aim(of entry: FaultPlan.Entry) async -> Aim? {
        guard let aimer = tools.aimer else { return nil }
        let isKill = entry.fault == .killWorker(at: entry.point)
        if entry.point == Points.effected { return Aim(isKill: isKill, isAtEndOfJobs: true) }
        if entry.point == Points.inside, await aimer.waitForWork() { return Aim(isKill: isKill) }
        return entry.point == Points.aimed ? Aim(isKill: isKill) : nil
    }

    /// The aims of the faults that have happened.
    var aims: [Aim] { state.withLock { Array($0.aims.keys) } }

    /// The aims that have untested places, and for which it is worth going on.
    var openAims: [Aim] {
        guard let aimer = tools.aimer else { return [] }
        let abandoned = state.withLock { $0.abandonedAims }
        return aims.filter { aim in
            !abandoned.contains(aim) && aimer.hasOpenPlaces(aim)
                && aim.obstacle(in: aimer.log, workers: scenario.topology.workers) == nil
        }
    }

    /// Repeats the aimed faults until each place is tested, or no further one is to be expected before `deadline`.
    func cover(until deadline: Instant) async {
        _ = await openAims.concurrentMap { await self.cover($0, until: deadline) }
    }

    private func cover(_ aim: Aim, until deadline: Instant) async {
        guard let aimer = tools.aimer, let entry = state.withLock({ $0.aims[aim] }) else { return }
        let patience = max(scenario.budget.coverage, .seconds(60))
        var progress = (tested: 0, time: runtime.now, misses: 0)
        while aimer.hasOpenPlaces(aim) {
            // One fault can take longer than the patience, if it waits for a long lease.
            let isInVain = progress.misses >= 3 && progress.time.duration(to: runtime.now) > patience
            if isInVain || runtime.now >= deadline || Task.isCancelled {
                return state.withLock { _ = $0.abandonedAims.insert(aim) }
            }
            if await !strike(entry, aim, isExtra: true) { try? await runtime.sleep(for: .milliseconds(200)) }
            let tested = aimer.log.testedPlaces(byKills: aim.isKill).count
            if tested > progress.tested { progress = (tested, runtime.now, 0) } else { progress.misses += 1 }
        }
    }

    /// - Parameter isExtra: Whether the fault is a further one like this entry, which the plan does not have.
    /// - Returns: False if no worker came to a place.
    func strike(_ planned: FaultPlan.Entry, _ aim: Aim, isExtra: Bool = false) async -> Bool {
        guard let aimer = tools.aimer else { return false }
        for _ in 0..<10 {
            guard let (order, stop) = await aimer.stopWorker(aim) else { break }
            guard let (victim, process) = await seize(stop) else { continue }
            defer { free([victim.name]) }
            let entry = isExtra ? extra(like: planned) : planned
            aimer.spareWork(of: victim.name)
            if case .pauseWorker(_, let span) = entry.fault {
                note(entry, .pause, victim.name, "SIGSTOP at \(stop.description) for at least \(span.milliseconds) ms")
                noteAim(order, of: entry)
                confirm(entry, "the kernel lists it as stopped")
                aimer.orders.abandonClaims(of: victim.name)
                try? await runtime.sleep(for: span)
                await aimer.waitForRepetition(of: stop)
                // Otherwise it is luck whether the job has its next effect before its worker cancels it.
                process.signal(.resume)
                await aimer.waitForEnd(of: stop)
                victim.signal(.resume)
                heal(entry)
            } else {
                victim.signal(.kill)
                await noteEnd(of: victim, by: entry, at: stop.description)
                noteAim(order, of: entry)
            }
            return true
        }
        return false
    }

    private func noteAim(_ order: String, of entry: FaultPlan.Entry) {
        history.note(.witness, HistoryFunction.aimed, [.text(order), .number(Int64(entry.number))])
    }

    /// Occupies and stops the whole worker of a process that has stopped itself.
    /// - Returns: Nil if another fault has the worker, or has killed or resumed the process meanwhile.
    private func seize(_ stop: WorkLog.Stop) async -> (Fleet.Member, ProcessIdentity)? {
        guard await isStopped(stop.pid), let process = ProcessIdentity(pid: stop.pid) else { return nil }
        while !occupy([stop.worker]) {
            guard process.isStopped, (try? await runtime.sleep(for: .milliseconds(20))) != nil else { return nil }
            // The other fault may wait for its own point for seconds, and no record would tell of this stop meanwhile.
            if state.withLock({ $0.struck.contains(stop.worker) && !$0.paused.values.contains(stop.worker) }) {
                process.signal(.resume)
                return nil
            }
        }
        if process.isStopped, let victim = fleet.members.first(where: { $0.name == stop.worker }), victim.signal(.stop)
        {
            return (victim, process)
        }
        free([stop.worker])
        return nil
    }

    private func extra(like planned: FaultPlan.Entry) -> FaultPlan.Entry {
        state.withLock { state in
            state.tallies[planned.title]?.plan(planned.variant)
            var entry = planned
            entry.number = state.tallies.values.reduce(0) { $0 + $1.planned }
            return entry
        }
    }
}
