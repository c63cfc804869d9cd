/// Finds out whether runs without faults show enough to judge the others. A test that sees nothing must not pass.
struct CleanRunCheck {
    let file: CrashFile

    /// Why the program did not get through its task; nil if it did.
    func obstacle(in run: TrialRecord) -> String? {
        if let problem = run.problem { return problem }
        if let refusal = run.refusal { return "the model refused a request: \(refusal)" }
        let read: String =
            run.unknownRead.map { ". It got the status 404 for \($0), which the file does not list" } ?? ""
        if let model = file.model, !run.boundaries.contains(where: { $0.kind == .model }) {
            let end: String = run.ending == .timedOut ? "it did not end within its 'timeout'" : run.lastExit
            return
                "the program never asked the stand-in model, and \(end). It must take the model's address from one of "
                + "\(model.variables.joined(separator: ", ")), or from the variable that 'model' names; a .env file "
                + "must not override it\(read)"
        }
        switch run.ending {
        case .finished: return nil
        case .unfinished: return "the program fails without any fault: \(run.lastExit)\(read)"
        case .waiting where file.commands[.approve] == nil:
            return "the program waits for a person; add an 'approve' command to the file"
        case .waiting: return "the program did not get to the model's last answer, although 'approve' was given\(read)"
        case .timedOut:
            return "the program did not end within its 'timeout'. It must end when the run is over or waits for a "
                + "person\(read)"
        case .endless: return "the program sent more than \(Trial.requestLimit) requests"
        }
    }

    /// Why the run cannot be the measure of the others; nil if it can.
    func doubt(about run: TrialRecord) -> String? {
        if let obstacle = obstacle(in: run) { return obstacle }
        if let turn = run.model?.unreachedTurn {
            return "the program ended before turn \(turn) of the script. If it waits for a person there, add an "
                + "'approve' command; otherwise shorten the script"
        }
        return unseenEffect(in: [run])
    }

    /// Names an effect of the file that none of the runs had; nil if there is none.
    func unseenEffect(in runs: [TrialRecord]) -> String? {
        let seen: [Route] = runs.flatMap(\.effects.entries).map(\.call.route)
        let unseen: Route? = file.routes.first { route in
            route.isEffect && !seen.contains { $0.variable == route.variable && $0.title == route.title }
        }
        if let unseen {
            let cause: String =
                unseen.forward == nil ? "" : ", the real service must accept the request"
            return "\(unseen.title) never happened. The program must take the service's address from "
                + "\(unseen.variable)\(cause), and the script must call the tool that sends it"
        }
        guard !file.counts.isEmpty, runs.allSatisfy(\.counted.isEmpty) else { return nil }
        return "'count' printed the same before and after the run. It must read the place that the program writes, and "
            + "'setup' may have to reset that place"
    }

    /// Why two runs without faults do not agree; nil if they do.
    func difference(between first: TrialRecord, and second: TrialRecord) -> String? {
        let advice: String = "Each run must begin anew: give the program {run} as its id, or reset its data in 'setup'"
        if let doubt = doubt(about: second) {
            return "a second run without faults went another way. \(advice). In it, \(doubt)"
        }
        let (one, other): ([String: Int], [String: Int]) = (first.requested, second.requested)
        guard let name = Set(one.keys).union(other.keys).filter({ one[$0] != other[$0] }).min() else { return nil }
        return "two runs without faults had different effects: \(name.brief) happened \((one[name] ?? 0).times), then "
            + "\((other[name] ?? 0).times). If a field changes, such as a time, list the others in 'same'. \(advice)"
    }

    /// What a reader must know about the reach of the test.
    func notes(on run: TrialRecord) -> [String] {
        var notes: [String] = file.notes
        if !file.counts.isEmpty {
            notes.append(
                "Counted effects are no boundaries: no fault struck between such an effect and its record."
            )
        }
        if !file.separatesRuns {
            notes.append("The runs went one by one, because 'start' or 'count' has no {run} or {dir}.")
        }
        return notes + (run.model?.signs.notes ?? [])
    }
}

extension Int {
    /// "once", "twice", "3 times".
    var times: String { self == 1 ? "once" : self == 2 ? "twice" : "\(self) times" }
}
