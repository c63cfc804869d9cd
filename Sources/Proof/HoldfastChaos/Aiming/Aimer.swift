package import HoldfastHistory
package import HoldfastRuntime
import Synchronization

// How places are chosen:
//
// Each fault takes the untested place that has had the fewest turns; among those, a function's own lines come before
// the functions that it calls, and then the seed decides. If no worker comes there in three seconds, any untested place
// will do. After ten more any place will, because some code runs only after a fault. After 20 seconds the worker is hit
// wherever it is.
// A job or a step is hit by at most one aimed fault, so that chaos does not use up its retries.
//
// Aimed kills come one after the other, and so do aimed pauses. A pause lasts for at least `for`, and until another
// worker has repeated the work. It waits for that for the lease and 15 seconds, and again if an aimed kill has fallen
// meanwhile. The job then gets three seconds before the rest of its worker wakes up and can cancel it. A function with
// places between its effects is not paused at its end.

/// Chooses the place of each aimed fault from what the workers have recorded so far, and lets a worker stop there.
package final class Aimer: Sendable {
    private struct State {
        var reader: HistoryReader
        var log: WorkLog = WorkLog()
        var random: SeededGenerator
        /// How often a place was chosen, for kills and for pauses. One that nobody comes to again so goes to the back.
        var turns: [Bool: [WorkPlace: Int]] = [:]
        /// The hits of an earlier run that a replay has still to repeat.
        var recorded: [WorkLog.Hit]
        var spared: Set<String> = []
        var orderCount: Int = 0
        /// The number of executions when a fault last waited in vain. Without a new one, the next need not wait.
        var idleCount: Int?
    }

    /// The places of one order, and how long it waits for a worker.
    private typealias Attempt = (places: [WorkPlace], timeout: Duration)

    private static let pollInterval: Duration = .milliseconds(25)

    package let orders: AimOrders
    private let runtime: any Runtime
    private let state: Mutex<State>

    /// - Parameters:
    ///   - run: The directory of the run.
    ///   - recorded: The hits of the run that this one replays.
    package init(run: String, seed: UInt64, recorded: [WorkLog.Hit], runtime: any Runtime) {
        orders = AimOrders(run: run)
        self.runtime = runtime
        let reader = HistoryReader(directory: "\(run)/history")
        state = Mutex(State(reader: reader, random: SeededGenerator(seed: seed), recorded: recorded))
    }

    /// Waits for the first execution to end, which shows the places of its function.
    /// - Returns: Whether the workers execute jobs, and neither steps nor blocks under a lock.
    @discardableResult
    package func waitForWork() async -> Bool {
        let hasWaited = update { $0.idleCount == $0.log.executions.count }
        let hasWork = await wait(hasWaited ? .zero : .seconds(20)) { log in
            !log.hasProbes || log.hasLocks || log.executions.contains(where: \.hasEnded)
        }
        return update { state in
            if !hasWork, state.log.executions.isEmpty { state.idleCount = 0 }
            return !state.log.hasLocks && !state.log.executions.isEmpty && state.log.executions.allSatisfy(\.isJob)
        }
    }

    /// What the workers have recorded so far.
    var log: WorkLog { update { $0.log } }

    /// Whether a place has not been tested yet, or a replay has a hit left.
    package func hasOpenPlaces(_ aim: Aim) -> Bool {
        update { !aim.openPlaces(in: $0.log).isEmpty || $0.recorded.contains { $0.isKill == aim.isKill } }
    }

    /// Lets a process stop at the place that has had the fewest turns, or else at the next best that one comes to.
    /// - Returns: The order and the process that has taken it; nil if none has.
    package func stopWorker(_ aim: Aim) async -> (order: String, stop: WorkLog.Stop)? {
        await waitForWork()
        for attempt in update({ Self.attempts(aim, &$0) }) where !attempt.places.isEmpty {
            let order = update { state in
                state.orderCount += 1
                return "order-\(state.orderCount)"
            }
            guard orders.place(order, at: attempt.places.map(\.name)) else { return nil }
            await wait(attempt.timeout) { _ in !orders.isPending(order) }
            if orders.withdraw(order) { continue }
            // Another fault may have paused the process between the order and its record.
            await wait(.seconds(20)) { $0.stops[order] != nil }
            if let stop = update({ $0.log.stops[order] }) { return (order, stop) }
        }
        update { $0.idleCount = $0.log.executions.count }
        return nil
    }

    private static func attempts(_ aim: Aim, _ state: inout State) -> [Attempt] {
        if state.idleCount == state.log.executions.count { return [] }
        if let index = state.recorded.firstIndex(where: { $0.isKill == aim.isKill }) {
            let place = state.recorded.remove(at: index).place
            return [([place], .seconds(20)), (Array(aim.places(in: state.log)), .seconds(10))]
        }
        let all = aim.places(in: state.log)
        let open = aim.openPlaces(in: state.log)
        let turns = state.turns[aim.isKill] ?? [:]
        // The lines of the function itself come before those of the functions that it calls.
        func rank(_ place: WorkPlace) -> (Int, Int) { (turns[place] ?? 0, place.depth) }
        let candidates = (open.isEmpty ? all : open).sorted { ($0.function, $0.name) < ($1.function, $1.name) }
        guard let best = candidates.shuffled(using: &state.random).min(by: { rank($0) < rank($1) }) else { return [] }
        state.turns[aim.isKill, default: [:]][best, default: 0] += 1
        return [([best], .seconds(3)), (Array(open), .seconds(10)), (Array(all), .seconds(7))]
    }

    /// Keeps further aimed faults from the work of this worker. They would use up its retries, which is no mistake of
    /// the application.
    package func spareWork(of worker: String) {
        update { state in
            state.spared.formUnion(state.log.work(of: worker))
            orders.spare(state.spared)
        }
    }

    /// Returns when another worker has executed the stopped work, or when that is no longer to be expected.
    package func waitForRepetition(of stop: WorkLog.Stop) async {
        let lease = update { $0.log.lease } ?? Duration.zero
        let timeout = lease + .seconds(15)
        var kills: Int
        // A kill may have taken the only worker that was free to repeat the work.
        repeat {
            kills = update { $0.log.hits.count(where: \.isKill) }
            let isRepeated = await wait(timeout) { log in
                guard let paused = Self.execution(stop, in: log), paused.caveat == nil else { return true }
                // A repetition that takes long may be waiting for something that the paused worker holds.
                let slow = runtime.now.advanced(by: .seconds(-5)).nanoseconds
                return log.repetitions(of: paused).contains { $0.hasEnded || $0.to == nil && $0.from < slow }
            }
            if isRepeated { return }
        } while kills < update({ $0.log.hits.count(where: \.isKill) })
    }

    /// Gives a resumed job some seconds to end.
    package func waitForEnd(of stop: WorkLog.Stop) async {
        await wait(.seconds(3)) { log in Self.execution(stop, in: log).map { !$0.isJob || $0.to != nil } ?? true }
    }

    private static func execution(_ stop: WorkLog.Stop, in log: WorkLog) -> WorkExecution? {
        log.executions(of: stop.id).last { $0.worker == stop.worker && !$0.interruptions.isEmpty }
    }

    /// - Returns: Whether the condition holds.
    @discardableResult
    private func wait(_ timeout: Duration, until condition: (WorkLog) -> Bool) async -> Bool {
        let deadline = runtime.now.advanced(by: timeout)
        while !condition(update { $0.log }) {
            guard runtime.now < deadline, (try? await runtime.sleep(for: Self.pollInterval)) != nil else {
                return false
            }
        }
        return true
    }

    /// A history that cannot be read ends the run elsewhere.
    private func update<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
        state.withLock { state in
            for event in (try? state.reader.next()) ?? [] { state.log.add(event) }
            return body(&state)
        }
    }
}
