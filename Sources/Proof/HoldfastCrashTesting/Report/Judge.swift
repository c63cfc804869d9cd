import Foundation

/// Compares the effects of a run with those of the run without faults, and names the usual cause of a difference.
struct Judge: Sendable {
    private typealias Judgement = (outcome: Outcome, finding: String?, cause: String?)

    /// A request in the run without faults is wanted, also if the service took it for a repetition.
    private let wanted: [String: Int]
    private let command: String

    /// - Parameter command: Repeats the whole test.
    init(clean: TrialRecord, command: String) {
        wanted = clean.requested
        self.command = command
    }

    /// - Parameter doubt: A reason to give no verdict.
    func result(of run: TrialRecord, doubt: String? = nil) -> RunResult {
        let judgement: Judgement = (doubt ?? run.problem).map { (.undecided, $0, nil) } ?? judge(run)
        return RunResult(
            name: run.injection?.name ?? RunResult.cleanName, fault: run.injection?.fault,
            boundary: run.injection?.boundary?.name, outcome: judgement.outcome, finding: judgement.finding,
            cause: judgement.cause, command: command + (run.injection.map { " --only \($0.name)" } ?? ""),
            seconds: run.seconds, timeline: run.timeline, output: judgement.outcome.isAcceptable ? nil : run.output)
    }

    private func judge(_ run: TrialRecord) -> Judgement {
        let happened: [String: Int] = run.happened
        func finding(_ name: String) -> String {
            let (count, goal): (Int, Int) = (happened[name] ?? 0, wanted[name] ?? 0)
            if goal == 0 { return "\(name.brief) happened, but not in the run without faults" }
            return "\(name.brief) "
                + (count == 0 ? "never happened" : "happened \(count.times) instead of \(goal.times)")
        }
        let names: [String] = Set(happened.keys).union(wanted.keys).sorted()
        if let name = names.first(where: { abs(happened[$0] ?? 0) > abs(wanted[$0] ?? 0) }) {
            return (.twice, finding(name), "\(Self.repetition(in: run))\(Self.missingProtection(of: name, in: run)).")
        }
        let isCancelled: Bool = run.injection?.fault == .cancel && run.isInjected
        let missing: String? = isCancelled ? nil : names.first { happened[$0] != wanted[$0] }
        if let cause = Self.blockage(of: run) { return (.stuck, "the run did not come to its end", cause) }
        if run.injection != nil, !run.isInjected {
            return (.undecided, "the run ended before the place of its fault; the program's runs differ", nil)
        }
        if run.ending == .waiting { return (.waits, nil, nil) }
        if let missing { return (.lost, finding(missing), Self.loss(of: missing, in: run)) }
        return (run.effects.entries.allSatisfy(\.isDone) ? .right : .keys, nil, nil)
    }

    private static func repetition(in run: TrialRecord) -> String {
        switch run.injection?.fault {
        case .approveTwice: "One approval was used twice"
        case .startAgain: "The second start did not notice that the run had finished"
        case .startTwice, .pause, .slow: "Two copies worked on the run, and nothing made one of them the only writer"
        case .pauseBefore: "The program repeated a call although the copy that had begun it could still send"
        case _ where run.model?.hasRetried == true: "The model was shown a failure, and made the call again"
        case .late: "The program repeated a call while its first request could still land"
        case _ where run.model?.wasRewound == true: "The program had no record of its work, and asked the model again"
        default: "The program repeated a call whose outcome it did not know"
        }
    }

    /// Why the service did not recognise the repetition.
    private static func missingProtection(of name: String, in run: TrialRecord) -> String {
        let calls: [ServiceCall] = run.effects.entries.filter { $0.isDone && $0.call.identity == name }.map(\.call)
        guard calls.count > 1 else { return "" }
        guard let field = calls[0].route.keys else { return "; the service knows no keys" }
        let keys: [String] = calls.compactMap(\.key)
        if keys.count < calls.count { return "; a request had no \(field)" }
        let isCallID: Bool = run.model?.ordered.keys.contains { keys[0].contains($0) } == true
        return "; the key changed between the attempts\(isCallID ? ", because it is the model's call id" : ""): "
            + keys.joined(separator: ", ").brief
    }

    static func blockage(of run: TrialRecord) -> String? {
        if let refusal = run.refusal, run.ending != .finished || !run.hasFinalAnswer {
            return "The model refuses to go on, as real ones do: \(refusal)."
        }
        switch run.ending {
        case .finished, .waiting: return nil
        case .timedOut: return "A command did not end within 'timeout'; it may wait for a lock that nobody releases."
        case .endless: return "The program sent more than \(Trial.requestLimit) requests."
        case .unfinished:
            return
                "\(Supervisor.resumes) attempts to resume did not finish the run; at last \(run.lastExit). If a lease "
                + "had to end first, raise 'takeover'."
        }
    }

    private static func loss(of name: String, in run: TrialRecord) -> String {
        guard let entry = run.effects.entries.last(where: { $0.call.identity == name && !$0.isDone }) else {
            return "The program went on without the effect; it may record a call as done before it is."
        }
        let key: String = (entry.call.key ?? "").brief
        if entry.result == .conflict { return "The service refused the key \(key), which another effect had used." }
        return "Two wanted effects had the same key, \(key), so the service dropped one; a key made from the arguments "
            + "cannot tell them apart."
    }
}
