import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import Logging
import Synchronization

/// Lets the doctor know of an outbox into which this process writes, even if no worker has ever relayed it.
final class OutboxWatch: Sendable {
    private static let interval: Duration = .seconds(10)

    let runs: AgentRuns
    private let logger = Logger(label: "holdfast.outbox")
    private let lastLook = Mutex<Instant?>(nil)
    private let reporting = Mutex<OwnedTask?>(nil)

    init(_ runs: AgentRuns) { self.runs = runs }

    /// Call it in a transaction that has written a row.
    func look(in transaction: Transaction) async throws {
        let runtime: any Runtime = runs.client.runtime
        let isDue: Bool = lastLook.withLock { last in
            if let last, last.duration(to: runtime.now) < Self.interval { return false }
            last = runtime.now
            return true
        }
        guard isDue, let state = try await transaction.first("SELECT holdfast.outbox_state()", as: JSONValue.self)
        else { return }
        let report = OutboxReport(state, at: runtime.wallTime, isOfRelay: false)
        if report.isBehind(at: report.time) {
            logger.warning("\(report.waiting) rows wait in the outbox \(report.name): does a worker call relay()?")
        }
        // The user's transaction must not wait for the store.
        let task: OwnedTask = runtime.own { [runs, logger] in
            do { try await runs.record(report) } catch {
                logger.warning("the store was not told of the outbox \(report.name): \(error)")
            }
        }
        reporting.withLock { $0 = task }
    }
}

extension OutboxReport {
    /// - Parameter state: The result of `holdfast.outbox_state()`.
    init(_ state: JSONValue, at now: WallTime, isOfRelay: Bool) {
        let age: Double? = try? state["oldest"]?.decoded(as: Double.self)
        self.init(
            name: state["outbox"]?.string ?? "", waiting: Int(state["waiting"]?.integer ?? 0),
            failed: Int(state["failed"]?.integer ?? 0), oldest: age.map { now.advanced(by: .seconds(-$0)) }, time: now,
            isOfRelay: isOfRelay)
    }
}
