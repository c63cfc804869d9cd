extension ApplicationCheck {
    package static let repetition: String = "killed work is repeated"

    /// A kill shows something only if it has interrupted work, and a job that it has interrupted must not be lost.
    /// - Returns: Nil if no worker was killed, or if the workers have no probes.
    static func judgeKills(_ history: History, _ log: WorkLog, hasHitRuns: Bool) -> Judgement? {
        let kills = history.faults.filter { $0.kind == "kill" && $0.target.hasPrefix("w") }
        guard log.hasProbes, !kills.isEmpty else { return nil }
        var judgement = Judgement(repetition)
        let killed = log.executions.filter(\.wasKilled)
        let unrepeated = killed.filter(log.isLeftUndone)
        judgement.count("killed", killed.count)
        judgement.count("repeated", killed.count - unrepeated.count)
        for job in unrepeated where job.isJob && !job.isAtMostOnce {
            guard let caveat = job.caveat else {
                judgement.doubt("\(job.title) was killed, and had not begun again when the workers were stopped")
                continue
            }
            var violation = Violation("a job of \(job.function) was lost with its worker. \(caveat)", of: job)
            violation.story = log.story(of: job.id)
            judgement.accuse(violation)
        }
        // A worker that has come to a named point is at work, also outside jobs and steps.
        let hasHitPoint = kills.contains { $0.detail.hasPrefix("SIGKILL at ") }
        if killed.isEmpty, !hasHitRuns, !hasHitPoint {
            judgement.doubt(
                "no kill has interrupted a job or a step, so their recovery is untested: let the load go on for the "
                    + "whole run, and leave out the kill's 'points', so that it is aimed")
        }
        return judgement
    }

    /// A sentence for the load and one for the workers, if they have failed by themselves.
    package static func crashes(in history: History) -> [String] {
        let all = history.witnessed(HistoryFunction.crashed)
        return [all.filter { $0.value[0] == "load" }, all.filter { $0.value[0] != "load" }].compactMap { crashes in
            guard let first = crashes.first?.value else { return nil }
            let who = first[0] == "load" ? "The load" : "The worker \(first[0].text ?? "")"
            let more = crashes.count > 1 ? ", the first of \(crashes.count) crashes" : ""
            let lines = (first[2].list ?? []).compactMap(\.text).joined(separator: " | ")
            return "\(who) has crashed (\(first[1].text ?? ""))\(more)."
                + (lines.isEmpty ? "" : " It wrote last: \(lines)")
        }
    }
}
