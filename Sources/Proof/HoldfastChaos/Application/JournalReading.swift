import HoldfastAgents
import HoldfastHistory
import HoldfastRuntime

/// The end and the repeated calls of an application's run, read from its journal.
struct JournalReading {
    let entries: [RunEntry]

    /// Where a waiting run is.
    /// - Parameters:
    ///   - horizon: A run that is due before this time must still go on.
    ///   - live: The ids of all runs that have not ended.
    ///   - isAnyAsking: Whether some run needs a person, and so may keep a slot that others wait for.
    func standing(horizon: WallTime, live: Set<String>, isAnyAsking: Bool) -> ApplicationCheck.Standing {
        var open: [CallPlace: ApplicationCheck.Standing] = [:]
        var (hasBegun, isDelayed): (Bool, Bool) = (false, false)
        for entry in entries {
            switch entry.event {
            case .created(let request): isDelayed = request.delay.map { entry.at.advanced(by: $0) > horizon } ?? false
            case .begun: hasBegun = true
            case .asked(let place, _): open[place] = .asks
            case .deferred(let place, .until(let time, _), _): open[place] = time > horizon ? .waits : .unfinished
            case .deferred(let place, .run(let other), _): open[place] = live.contains(other) ? .waits : .unfinished
            case .blocked(let place, let blockage):
                open[place] = blockage.isHeld || blockage.run.map(live.contains) == true ? .waits : .unfinished
            case .retrying(let place, let time, _, _): open[place] = time > horizon ? .waits : .unfinished
            case .deferred(let place, _, _), .decided(let place, _), .called(let place, _), .lookUp(let place, _):
                open[place] = .unfinished
            case .ended(let place, _, _): open[place] = nil
            default: break
            }
        }
        guard hasBegun else { return isDelayed || isAnyAsking ? .waits : .unfinished }
        if open.values.contains(.asks) { return .asks }
        return open.values.contains(.unfinished) ? .unfinished : .waits
    }

    /// The reasons for which a call was allowed to begin again, one for each time.
    func clearances(of call: CallPlace) -> [String] {
        var reasons: [String] = []
        var isUncertain: Bool = false
        for entry in entries {
            switch entry.event {
            case .asked(call, let question): isUncertain = question.reason != .permission
            case .decided(call, let decision):
                if isUncertain, case .approve = decision.verdict { reasons.append("a person has allowed it") }
            case .lookUp(call, _) where entry.data["state"] == "absent": reasons.append("a look-up found no effect")
            case .deferred(call, .until, _): reasons.append("it was postponed without an effect")
            case .reopened: reasons.append("the run was resumed")
            default: break
            }
        }
        return reasons
    }
}
