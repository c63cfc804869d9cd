import HoldfastRuntime
import HoldfastValues

/// The writes of a run, so that an undo can tell whether somebody else has written since its step.
package struct OwnWrites: Sendable {
    /// Writes of one name with no other writer between them.
    private struct Series: Sendable {
        let first: CallPlace
        var version: NameVersion
        var time: WallTime?
    }

    private var series: [String: [Series]] = [:]

    mutating func add(_ write: CallObservation.Write, at place: CallPlace) {
        for (name, before) in write.before {
            var next: Series = Series(first: place, version: write.after, time: write.time)
            if let last = series[name]?.last, last.version.matches(before) {
                next = Series(first: min(last.first, place), version: write.after, time: write.time)
                series[name]?.removeLast()
            }
            series[name, default: []].append(next)
        }
    }

    /// A read that is current if only this run has written the name since the step. Nil if it had not written it then.
    package func read(of name: String, since step: CallPlace) -> NameRead? {
        series[name]?.last { $0.first <= step }.map { NameRead(version: $0.version, tool: "", time: $0.time) }
    }
}
