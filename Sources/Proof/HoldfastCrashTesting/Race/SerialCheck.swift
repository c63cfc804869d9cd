import HoldfastRaces

/// Finds out whether the serial orders show enough to judge the interleavings. A test that sees nothing must not pass.
struct SerialCheck {
    let file: CrashFile

    /// Why the last of these runs cannot be a measure; nil if it can.
    /// - Parameter runs: a-then-b, b-then-a and a-then-b again, as far as they were made.
    func doubt(about runs: [TrialRecord]) -> String? {
        guard let last = runs.last else { return nil }
        let check: CleanRunCheck = CleanRunCheck(file: file)
        let advice: String = "Each run must begin anew: give the program {run} as its id, and reset its data in 'setup'"
        if let obstacle = check.obstacle(in: last) { return runs.count == 1 ? obstacle : "\(obstacle). \(advice)" }
        if runs.count == 2 { return check.unseenEffect(in: runs) ?? separation(in: runs) }
        guard runs.count == 3, let change = RaceResult(last).differences(from: RaceResult(runs[0])).first else {
            return nil
        }
        return
            "the same order gave two results: \(change.own), but \(change.other) the first time. If a field changes, "
            + "such as a time, leave it out of 'data' and list the others in 'same'. \(advice)"
    }

    /// What a reader must know about the reach of the test.
    func notes(on serial: [TrialRecord], and runs: [TrialRecord]) -> [String] {
        var notes: [String] = file.notes
        let waits: Int = runs.count { $0.race?.steps.contains { $0.kind == .waits } == true }
        if waits > 0 {
            notes.append(
                "In \(waits) of \(runs.count) interleavings a task stayed silent, as if it waited for the other. If it "
                    + "was only slow, raise 'patience'.")
        }
        let diverged: [String] = runs.compactMap(\.race?.schedule).filter(\.hasDiverged).map(\.name)
        if !diverged.isEmpty {
            notes.append("These runs took another order than planned: \(diverged.joined(separator: ", ").brief).")
        }
        if !file.counts.isEmpty {
            notes.append("Counted data has no boundaries: the tasks did not change places inside a tool that uses it.")
        }
        if !file.separatesRuns {
            notes.append(
                "The runs went one by one, because 'start' or 'count' has no {race} or {dir}, or a request is "
                    + "forwarded.")
        }
        let signs: FailureSigns = FailureSigns(merging: serial.compactMap(\.race?.model?.signs))
        return notes + signs.notes
    }

    /// Why the tasks cannot get in each other's way; nil if they can, or if their data is outside of the stand-ins.
    private func separation(in runs: [TrialRecord]) -> String? {
        let hasOwnData: Bool = file.race?.data.isEmpty == true && file.agentPath == nil
        guard file.counts.isEmpty, file.forwardedVariables.isEmpty, !hasOwnData else { return nil }
        let accesses: [Records.Access] = runs.flatMap { $0.race?.records.accesses ?? [] }
        let meet: Bool = accesses.contains { write in
            write.isWrite && accesses.contains { $0.record == write.record && $0.racer != write.racer }
        }
        if meet { return nil }
        return "no task writes a record that the other uses, so nothing could go wrong. Give both tasks the same data, "
            + "and say in 'record' and 'sets' what each effect changes"
    }
}
