package import HoldfastHistory

/// The places that one kind of fault must test.
package struct Aim: Sendable, Hashable {
    let isKill: Bool
    let isAtEndOfJobs: Bool

    /// - Parameter isAtEndOfJobs: Whether the fault may only fall between the work of a job and its record.
    package init(isKill: Bool, isAtEndOfJobs: Bool = false) {
        self.isKill = isKill
        self.isAtEndOfJobs = isAtEndOfJobs
    }

    package func places(in log: WorkLog) -> Set<WorkPlace> {
        if isAtEndOfJobs {
            let jobs = Set(log.executions.filter(\.isJob).map(\.function))
            return log.places.filter { $0.isEnd && jobs.contains($0.function) }
        }
        return isKill ? log.places : log.placesForPauses
    }

    /// The places that no fault of this kind has tested.
    package func openPlaces(in log: WorkLog) -> Set<WorkPlace> {
        places(in: log).subtracting(log.testedPlaces(byKills: isKill))
    }

    /// Why no fault of this kind can test a place; nil if it can.
    func obstacle(in log: WorkLog, workers: Int) -> String? {
        isKill ? nil : workers < 2 ? "no second worker can repeat the work" : log.pauseCaveat
    }
}
