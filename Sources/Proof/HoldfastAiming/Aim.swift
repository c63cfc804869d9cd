package import HoldfastHistory

/// The places that are open to a fault.
package struct Aim: Sendable, Hashable {
    let isKill: Bool
    private let isAtEndOfJobs: Bool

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
        if isKill { return log.places }
        // A pause takes seconds, and shows most where the function has an effect left.
        let divided = Set(log.places.filter { !$0.isEnd }.map(\.function))
        return log.places.filter { !$0.isEnd || !divided.contains($0.function) }
    }

    /// The places that no fault of this kind has hit.
    package func openPlaces(in log: WorkLog) -> Set<WorkPlace> {
        places(in: log).subtracting(log.hits.filter { $0.isKill == isKill }.map(\.place))
    }
}
