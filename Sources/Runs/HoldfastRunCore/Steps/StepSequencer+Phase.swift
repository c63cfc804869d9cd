package import HoldfastRuntime

/// Tells a replay that is only slow from code that does not fit its journal.
extension StepSequencer {
    /// The next time at which ``phase(at:)`` or the timers have news.
    package var deadline: WallTime? {
        switch mode {
        case .unordered, .closed: nil
        case .live: timers.values.min()
        case .replaying(let stall):
            [isWaiting ? stall.deadline : nil, isIdle ? unrecordedTimer?.due : nil].compactMap(\.self).min()
        }
    }

    package mutating func phase(at now: WallTime) -> Phase {
        if hasMisfit || hasEnded && recorded.count > 0 { return .stopped }
        switch mode {
        case .closed: return .stopped
        case .unordered(let misfit, _): return isIdle && isWaiting ? misfit : .replaying
        case .live: return .live(hasNewSteps: hasNewSteps, isWaiting: isWaiting || !timers.isEmpty)
        case .replaying:
            // The journal may lack a time limit that the code needs to get on. An earlier release has recorded none.
            if isIdle, let timer = unrecordedTimer, timer.due <= now { fire(timer.name, at: now) }
            guard isWaiting, case .replaying(var stall) = mode else { return .replaying }
            if let inquiry = stall.inquire(at: now), isIdle {
                replies.append(.stalled(inquiry: inquiry, for: stall.length(at: now)))
            }
            mode = .replaying(stall)
            return stall.isStuck || stall.isOverdue(at: now) ? judge(stall, at: now) : .replaying
        }
    }

    /// The client has found that all branches of the code wait for steps.
    package mutating func noteStuck(inquiry: Int) { changeStall { $0.noteStuck(inquiry: inquiry) } }

    mutating func changeStall(_ change: (inout ReplayStall) -> Void) {
        guard case .replaying(var stall) = mode else { return }
        change(&stall)
        mode = .replaying(stall)
    }

    private var isWaiting: Bool { hasNewSteps || !hasEnded && open.isAnyAwaited }

    /// The next time limit that the journal does not know. A known one fires in a replay only where it did before.
    private var unrecordedTimer: (name: String, due: WallTime)? {
        timers.filter { earlierTimers[$0.key] == nil }.min { $0.value < $1.value }.map { ($0.key, $0.value) }
    }

    private mutating func judge(_ stall: ReplayStall, at now: WallTime) -> Phase {
        var cancelled: (step: Int, name: String)?
        if case .withdrawal(let place, let name)? = history.backlog.first, open.placed[place] != nil {
            cancelled = (place.step, name)
        }
        if let timer = unrecordedTimer {
            // The recorded cancellation shows that a limit has passed, so there is no need to wait for it again.
            if cancelled != nil, stall.isStuck || !stall.isInspected {
                fire(timer.name, at: now)
                return .replaying
            }
            if now < timer.due, timer.due <= stall.end { return .replaying }
        }
        let (number, name): (Int, String) = cancelled ?? unreached ?? (0, "")
        // No client can tell what the tasks of a framework wait for, so a later request to its model counts as new.
        let awaitsLaterAnswer = open.placed.contains { $0.key.step > number && $0.value.call.role == .request }
        if stall.isInspected, !stall.isStuck, !hasNewSteps, !awaitsLaterAnswer {
            return .stalled(step: number, recorded: name, for: stall.length(at: now))
        }
        if cancelled != nil {
            return .changed(step: number, recorded: "\(name), which the code cancelled", wanted: "awaited")
        }
        if recorded.first?.call.wanted.role == .request,
            let change = open.held.lazy.compactMap(\.order.promptChange).first
        {
            return .reworded(change)
        }
        let waiting = hasNewSteps ? open.held : open.placed.sorted { $0.key < $1.key }.map(\.value)
        let names = waiting.prefix(5).map { $0.call.name(inPlaceOf: recorded.first?.call.wanted) }
        return .changed(step: number, recorded: name, wanted: names.joined(separator: ", "))
    }

    private mutating func fire(_ timer: String, at now: WallTime) {
        timers[timer] = nil
        changeStall { $0.progressed(at: now) }
        replies.append(.timer(timer, nextTurn(isRecorded: false)))
    }
}
