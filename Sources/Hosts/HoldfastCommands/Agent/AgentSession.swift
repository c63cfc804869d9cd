import HoldfastAgents
import HoldfastRuntime
import Synchronization

/// A run that a command executes, or watches, and prints as it goes.
struct AgentSession: Sendable {
    let runs: AgentRuns
    let run: String
    private let report: Mutexed<AgentReport>
    private let print: @Sendable (String) throws -> Void
    private let isForPeople: Bool
    /// Why a line could not be printed.
    private let printFailure: Mutexed<String?> = Mutexed(nil)
    /// The command that continues the run if this one is interrupted. Nil if only this one can, or another process
    /// executes the run.
    var resumption: String?

    init(_ runs: AgentRuns, run: String, _ form: AgentReport.Form, print: @escaping @Sendable (String) throws -> Void) {
        self.runs = runs
        self.run = run
        report = Mutexed(AgentReport(form, run: run))
        self.print = print
        isForPeople = form == .steps
    }

    /// Prints the journal while `work` goes on with the run, and the rest of it at the end.
    func show(while work: @escaping @Sendable () async throws -> RunInfo) async throws -> AgentOutcome {
        let info: RunInfo
        do { info = try await watching(work) } catch {
            if Task.isCancelled, let resumption {
                try? Output.error.line("holdfast: the run \(run) waits; resume it with: \(resumption)".visible)
            }
            throw error
        }
        for entry in try await runs.entries(of: run, after: report.value.last) { tell(entry) }
        return AgentOutcome(
            info: info, end: info.status.isOver ? report.value.end : nil,
            approvals: info.status.isOver ? [] : try await runs.approvals(of: run, limit: .max), resumption: resumption,
            printFailure: printFailure.value)
    }

    private func watching(_ work: @escaping @Sendable () async throws -> RunInfo) async throws -> RunInfo {
        try await withThrowingTaskGroup(of: RunInfo?.self) { group in
            group.addTask {
                // The work's own error says more than that of its reader.
                try? await watch()
                return nil
            }
            group.addTask { try await work() }
            while let ended = try await group.next() {
                guard let ended else { continue }
                group.cancelAll()
                return ended
            }
            preconditionFailure("the work has an end")
        }
    }

    /// Prints the journal as it grows, until the run is over.
    func watch() async throws {
        let view = Output.standard.isTerminal && isForPeople ? LiveView() : nil
        var draft = ""
        var delay = ""
        try await runs.follow(run, after: report.value.last) { piece in
            draft += piece
            try view?.show(Self.lastLines(of: draft))
        } onDelay: { reason in
            // Workers that cannot execute the run say so every few seconds.
            guard isForPeople, reason != delay else { return }
            delay = reason
            draft = ""
            try view?.clear()
            try print("    retry    \(reason)".visible)
        } _: { entry in
            draft = ""
            try view?.clear()
            tell(entry)
            return true
        }
    }

    /// What fits under the steps while the model writes.
    private static func lastLines(of draft: String) -> [String] {
        draft.split(separator: "\n").suffix(6).map { String($0.suffix(76)).visible }
    }

    private func tell(_ entry: RunEntry) {
        // A full disk does not end a run in the middle of its work.
        for line in report.change({ $0.lines(entry) }) {
            do { try print(line) } catch let error as OutputFailure {
                printFailure.change { $0 = error.description }
            } catch {}  // The reader has gone.
        }
    }
}

/// A value that several tasks change.
final class Mutexed<Value: Sendable>: Sendable {
    private let mutex: Mutex<Value>

    init(_ value: sending Value) { mutex = Mutex(value) }

    var value: Value { mutex.withLock { $0 } }

    func change<Result: Sendable>(_ body: (inout Value) -> Result) -> Result { mutex.withLock { body(&$0) } }
}

/// What became of a run that a command has executed.
struct AgentOutcome: Sendable {
    let info: RunInfo
    /// Nil while the run waits.
    let end: RunEnd?
    /// The questions that it waits for.
    let approvals: [RunApproval]
    /// The command that continues the run. Nil if none can.
    let resumption: String?
    /// Why a part of the run could not be printed.
    var printFailure: String?

    var isComplete: Bool { end?.status == .completed }

    /// - Throws: `CommandFailure` unless the run has completed.
    func check() throws {
        if isComplete {
            guard let printFailure else { return }
            throw CommandFailure("the run \(info.id) has completed, but \(printFailure)")
        }
        if let end {
            let advice = end.status == .cancelled || !end.mayResume ? nil : resumption.map { "; resume it with: \($0)" }
            throw CommandFailure("the run \(info.id) \(end.outcome)\(advice ?? "")")
        }
        guard let first = approvals.first else {
            throw CommandFailure(
                "the run \(info.id) is waiting; see 'holdfast agent show \(info.id.shellWord)'", code: .waitsForPerson)
        }
        throw CommandFailure(
            "the run \(info.id) waits for a decision: use 'holdfast agent approve \(first.id.shellWord)' or "
                + "'holdfast agent deny \(first.id.shellWord) --reason …', "
                + "then 'holdfast agent resume \(info.id.shellWord)'",
            code: .waitsForPerson)
    }
}
