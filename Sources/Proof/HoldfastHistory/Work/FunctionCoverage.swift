/// What the faults of a run have done to one job function or step of a user's application.
package struct FunctionCoverage: Sendable, Hashable, Codable {
    package var function: String
    package var executions: Int
    /// The executions during which their worker was killed.
    package var killed: Int
    /// The executions during which their worker was paused.
    package var paused: Int
    /// The killed or paused executions after which the same job or step began again.
    package var repeated: Int
    /// The number of known places: the function's end, and those between its effects.
    package var places: Int
    /// The places at which no kill was aimed.
    package var placesNotKilled: [String]
    /// The places at which no execution was paused until its repetition began. Nil if no pause was aimed.
    package var placesNotPaused: [String]?
    /// Whether this is a step or a job that must not be repeated.
    package var isUnprotected: Bool

    package static let heads: [String] = ["function", "executions", "killed", "paused", "repeated", "places killed"]

    /// The row under ``heads``.
    package var cells: [String] {
        let placesKilled = places - placesNotKilled.count
        return [function, "\(executions)", "\(killed)", "\(paused)", "\(repeated)", "\(placesKilled) of \(places)"]
    }

    /// What the run has not shown of this function; nil if it was interrupted, and repeated if it may be.
    package var gap: String? {
        if killed + paused == 0 { return "\(function), which no fault has interrupted" }
        return repeated == 0 && !isUnprotected ? "the repetition of \(function), which did not happen" : nil
    }
}

extension WorkLog {
    /// By the name of the function.
    package var coverage: [FunctionCoverage] {
        let places = places
        let killedPlaces = testedPlaces(byKills: true)
        let unpaused = hits.allSatisfy(\.isKill) ? nil : placesForPauses.subtracting(testedPlaces(byKills: false))
        return Dictionary(grouping: executions, by: \.function).sorted { $0.key < $1.key }.map { function, own in
            let known = places.filter { $0.function == function }
            return FunctionCoverage(
                function: function, executions: own.count, killed: own.count(where: \.wasKilled),
                paused: own.count { $0.interruptions.contains { !$0.isKill } },
                repeated: own.count { !$0.interruptions.isEmpty && !repetitions(of: $0).isEmpty }, places: known.count,
                placesNotKilled: known.subtracting(killedPlaces).map(\.name).sorted(),
                placesNotPaused: unpaused?.filter { $0.function == function }.map(\.name).sorted(),
                isUnprotected: own.allSatisfy { !$0.isJob && $0.caveat != nil } || own.contains(where: \.isAtMostOnce))
        }
    }
}
