import HoldfastRuntime

/// Computes how long workers have executed a run. The time limit does not count the time that the run waited.
/// It begins anew when somebody resumes a run that had ended.
package enum RunClock {
    package static func active(_ entries: [RunEntry]) -> Duration {
        var total: Int64 = 0
        var began: WallTime?
        var last: WallTime?
        for entry in entries {
            switch entry.event {
            case .begun:
                // The previous worker crashed. Its last entry is the last known time of its work.
                if let began, let last { total += last.microseconds - began.microseconds }
                began = entry.at
            case .waiting, .finished:
                if let began { total += entry.at.microseconds - began.microseconds }
                began = nil
            case .reopened: total = 0
            default: break
            }
            if entry.event.isOfWorker { last = entry.at }
        }
        return .microseconds(max(0, total))
    }
}
