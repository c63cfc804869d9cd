package import HoldfastRuntime

/// How a run waits at an ``Obstacle``.
package struct Parking: Sendable, Hashable {
    /// Lets the runs of a group take turns with their attempts.
    package struct Probe: Sendable, Hashable {
        /// The run's next attempt must not begin before this time.
        package let earliest: WallTime
        /// The run is woken at this time, whatever its group does.
        package let latest: WallTime

        /// - Parameter others: The times at which the run has other things to do.
        package init(earliest: WallTime, others: [WallTime] = [], now: WallTime) {
            self.earliest = earliest
            // The others of a group may fail for a cause that this run does not share, so it still tries now and then.
            latest = others.reduce(max(earliest, now.advanced(by: .seconds(300))), min)
        }
    }

    package let obstacle: Obstacle
    /// Nil if the run keeps its own times.
    package var probe: Probe?
    /// The type of the error that the run has met, if that is known. Only runs with the same one share their probes.
    package var cause = ""
    /// A digest of the run's context. Tenants take turns with their probes, because the error may be one tenant's.
    package var tenant = ""

    package init(_ obstacle: Obstacle) { self.obstacle = obstacle }
}

extension CallTable {
    /// How the run waits while none of its calls can begin. Nil if it waits only for what its code has asked for.
    /// - Parameters:
    ///   - codeDue: When the code must go on without a call.
    ///   - errorType: That of the error after which a call was last put off.
    package func parking(_ orders: [CallOrder], codeDue: WallTime?, errorType: String, now: WallTime) -> Parking? {
        let away = openIndexes.filter { $0 < orders.count && waitsForServer($0, orders[$0]) }
        guard let first = away.first, let earliest = away.compactMap({ self[$0].due }).min() else {
            let held = openIndexes.first { self[$0].blockage?.isHeld == true }
            return held.map { Parking(Obstacle(.hold, tool: self[$0].wanted.tool)) }
        }
        let others = Set(openIndexes).subtracting(away).map { self[$0].due } + [codeDue]
        var parking = Parking(Obstacle(.outage, tool: orders[first].outage == nil ? self[first].wanted.tool : ""))
        parking.probe = Parking.Probe(earliest: earliest, others: others.compactMap(\.self), now: now)
        parking.cause = orders[first].outage?.cause ?? errorType
        return parking
    }

    private func waitsForServer(_ index: Int, _ order: CallOrder) -> Bool {
        let call = self[index]
        if order.outage != nil { return true }
        if let blockage = call.blockage { return blockage.obstacle == .outage }
        guard case .retrying = call.stage else { return false }
        // One failure is often only a connection that has gone stale.
        return call.attempts.series.failures > 1 && (order.tool.rules.retry ?? order.retry).waitsForServer
    }
}

extension CallRetry {
    /// Whether the call is tried until its server answers, as a transaction step is. Any other policy is a schedule
    /// that its author has chosen, and its calls may go to different servers.
    fileprivate var waitsForServer: Bool { self == .within(.seconds(30 * 86_400)) }
}
