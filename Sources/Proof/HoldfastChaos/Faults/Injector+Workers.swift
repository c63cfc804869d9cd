import HoldfastProcess
import HoldfastRuntime
import Synchronization

extension Injector {
    private enum Strike {
        /// The words for the place; nil for any place.
        case hit(at: String?)
        case missed(because: String)
    }

    func killWorker(_ entry: FaultPlan.Entry, at point: String?) async {
        guard let victim = await choose(entry) else { return skip(entry, "worker", "no worker was free") }
        defer { free([victim.name]) }
        switch await strike(victim, .kill, at: point, for: entry) {
        case .missed(let reason): skip(entry, victim.name, reason)
        case .hit(let place): await noteEnd(of: victim, by: entry, at: place)
        }
    }

    /// Waits for the end of a worker that has got SIGKILL.
    func noteEnd(of victim: Fleet.Member, by entry: FaultPlan.Entry, at place: String?) async {
        let status: ExitStatus = await victim.process.wait()
        // Only now: what it began before its end must not look as if it had been begun after.
        note(entry, .kill, victim.name, "SIGKILL" + (place.map { " at \($0)" } ?? ""))
        if status == .signalled(Signal.kill.rawValue) { confirm(entry, "its parent was told that SIGKILL ended it") }
        heal(entry)
    }

    func pauseWorker(_ entry: FaultPlan.Entry, at point: String?, span: Duration) async {
        guard let victim = await choose(entry) else { return skip(entry, "worker", "no worker was free") }
        defer { free([victim.name]) }
        switch await strike(victim, .stop, at: point, for: entry) {
        case .missed(let reason): skip(entry, victim.name, reason)
        case .hit(let place):
            let length: String = "\(entry.series == .pausesInCode ? "at least " : "")\(span.milliseconds) ms"
            note(entry, .pause, victim.name, "SIGSTOP at \(place ?? "any point") for \(length)")
            if await isStopped(victim.process.pid) { confirm(entry, "the kernel lists it as stopped") }
            // Also when the run is cancelled, the process must not be left stopped.
            try? await standStill(victim.name, for: span, entry)
            victim.signal(.resume)
            heal(entry)
        }
    }

    private func strike(
        _ victim: Fleet.Member, _ order: ChaosOrders.Order, at point: String?, for entry: FaultPlan.Entry
    ) async -> Strike {
        var place: String? = point
        if point == Points.inside {
            place = await stopInsideStep(victim, for: entry)
        } else if let point {
            // One process of a tree stops at the point, and waits there for the signal that all of them get.
            guard await obeyed(victim.isTree ? .stop : order, by: victim, at: point) else {
                return .missed(because: "it did not come to \(point)")
            }
            if !victim.isTree { return .hit(at: point) }
        }
        return victim.signal(order == .kill ? .kill : .stop) ? .hit(at: place) : .missed(because: "it had ended")
    }

    /// - Returns: The place in the worker's code; nil if the worker has executed no step.
    private func stopInsideStep(_ victim: Fleet.Member, for entry: FaultPlan.Entry) async -> String? {
        guard orders.hasPython else { return nil }
        let turn: Int = plan.entries.count { $0.number < entry.number && $0.point == Points.inside }
        // Multiples of the golden ratio spread any number of faults evenly over the calls of a step.
        let share: Double = (Double(turn + Int(seed % 1000)) * 0.618_034).truncatingRemainder(dividingBy: 1)
        guard await obeyed(.stop, by: victim, at: Points.inside, details: ["\(turn)", "\(share)"], within: 1000)
        else { return nil }
        return orders.lastPlace(of: victim.name) ?? Points.inside
    }

    /// The signal takes effect a moment after it was sent.
    func isStopped(_ pid: Int32) async -> Bool {
        for _ in 0..<200 {
            guard let identity = ProcessIdentity(pid: pid) else { return false }
            if identity.isStopped { return true }
            guard (try? await runtime.sleep(for: .milliseconds(5))) != nil else { return false }
        }
        return false
    }

    /// A pause shows what it does only if another got one of the locks meanwhile and used it. So it ends after `span`,
    /// and when that has happened or is no longer to be expected.
    private func standStill(_ worker: String, for span: Duration, _ entry: FaultPlan.Entry) async throws {
        let start: Instant = runtime.now
        try await runtime.sleep(until: start.advanced(by: span))
        var limit: Instant = start
        if scenario.application == nil {
            // In time for the lease of the paused worker's job.
            limit = start.advanced(by: scenario.workload.jobLease * 0.8)
        } else if entry.series == .pausesInCode, let end = holders.leaseEnd(of: worker) {
            limit = min(end.advanced(by: .seconds(2)), start.advanced(by: .seconds(60)))
        }
        while runtime.now < limit, !holders.wasOvertaken(worker) { try await runtime.sleep(for: .milliseconds(50)) }
    }

    /// Only a job's program dies; its worker finds out, and goes on.
    func killProgram(_ entry: FaultPlan.Entry, at point: String?) async {
        guard let victim = await choose(entry) else { return skip(entry, "worker", "no worker was free") }
        defer { free([victim.name]) }
        if let point, await !obeyed(.stop, by: victim, at: point) {
            return skip(entry, victim.name, "none of its programs came to \(point)")
        }
        guard let program = await stopped(entry, of: victim, isStruck: point != nil) else {
            return skip(entry, victim.name, "it ran no program that could be stopped")
        }
        note(
            entry, .killProgram, victim.name,
            "SIGKILL to its program \(program.identity.pid) of the job \(program.job)"
                + (point.map { " at \($0)" } ?? ""))
        program.identity.signal(.kill)
        if await isCollected(program), victim.process.isRunning {
            confirm(entry, "the program is gone from the kernel's process list, and its worker is not")
        }
        heal(entry)
    }

    /// A program of the worker that the kernel lists as stopped: so it cannot end by itself before it is killed.
    /// - Parameter isStruck: Whether one has obeyed an order to stop; otherwise one that is drawn gets it now.
    private func stopped(
        _ entry: FaultPlan.Entry, of victim: Fleet.Member, isStruck: Bool
    ) async -> WorkerProgram? {
        var choice = choice(for: entry)
        for _ in 0..<200 where victim.process.isRunning {
            let programs = WorkerProgram.running(below: victim.process.pid, as: victim.name)
            if let stopped = programs.first(where: \.identity.isStopped) { return stopped }
            if !isStruck, let drawn = programs.randomElement(using: &choice), drawn.identity.signal(.stop),
                await isStopped(drawn.identity.pid), drawn.identity.isAlive
            {
                return drawn
            }
            guard (try? await runtime.sleep(for: .milliseconds(20))) != nil else { break }
        }
        return nil
    }

    /// Whether the kernel lists the program no more, not even as a zombie: its worker has been told how it ended.
    private func isCollected(_ program: WorkerProgram) async -> Bool {
        for _ in 0..<500 {
            if program.isGone { return true }
            guard (try? await runtime.sleep(for: .milliseconds(10))) != nil else { break }
        }
        return program.isGone
    }

    /// A user's worker may need many seconds for its imports, each time it is replaced.
    private var patienceFactor: Int { scenario.application == nil ? 1 : 6 }

    /// A worker without a fault under way, waited for until one is there.
    private func choose(_ entry: FaultPlan.Entry) async -> Fleet.Member? {
        var choice = choice(for: entry)
        for _ in 0..<100 * patienceFactor {
            let struck = state.withLock { $0.struck }
            let free = fleet.members.filter { !struck.contains($0.name) }
            if let victim = free.randomElement(using: &choice), occupy([victim.name]) { return victim }
            guard (try? await runtime.sleep(for: .milliseconds(20))) != nil else { return nil }
        }
        return nil
    }

    /// Whether the worker came to the point and was struck there.
    /// - Parameter looks: How often to look, a hundred times a second.
    private func obeyed(
        _ order: ChaosOrders.Order, by victim: Fleet.Member, at point: String, details: [String] = [],
        within looks: Int? = nil
    ) async -> Bool {
        guard orders.place(order, for: victim.name, at: point, details: details) else { return false }
        for _ in 0..<(looks ?? 500 * patienceFactor) {
            if !orders.isPending(for: victim.name, at: point) { break }
            guard victim.process.isRunning, (try? await runtime.sleep(for: .milliseconds(10))) != nil else { break }
        }
        if orders.withdraw(for: victim.name, at: point) { return false }
        // A process takes the order first, and then stops itself. If the pause of the tree came between these, it would
        // stop after that pause, and for ever.
        for _ in 0..<1000 where victim.isTree {
            guard victim.process.isRunning, !victim.process.isPartlyStopped,
                (try? await runtime.sleep(for: .milliseconds(5))) != nil
            else { break }
        }
        return true
    }
}
