import ArgumentParser
import Foundation
import HoldfastBridge
import HoldfastHistory
import HoldfastProcess
import HoldfastRaces
import HoldfastRuntime

/// `holdfast verify job`
struct VerifyJob: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "job", abstract: "Find out from one call whether a Python job is safe to repeat (idempotent).",
        discussion: """
            Calls the function once, with its real effects, and records what it gets from outside. Then it repeats the \
            call on copies of its rows, Redis keys and files: it kills the call's process after each effect, loses \
            each reply, and lets two calls overlap. The data and the effects must be those of undisturbed calls. The \
            tasks that it enqueues run too.

            The function may be a task of RQ, Celery, Dramatiq, Huey, arq or Django, and needs no worker. Run the \
            command in the project's folder, with the settings of a development database. HOLDFAST_PYTHON names the \
            project's Python, which needs holdfast-agents. See docs/verify/jobs.md.

            Each repetition has the same job id and the next attempt, as in its queue. A set-up with a parameter ctx \
            fills the context of an arq job.

            Exit status: 0 the job is safe to repeat, 1 it is not, 2 there is no verdict, or the command line is wrong.

            Examples:
              holdfast verify job shop.tasks:send_receipt 42
              holdfast verify job shop.tasks:refund order=42 reason=damaged --yes
              holdfast verify job shop.tasks:ship --setup shop.examples:paid_order
              holdfast verify job shop.tasks:ship 42 --ignore orders.attempts
              holdfast verify job shop.tasks:ship 42 --only a3b1-crash
            """)

    /// What the Python process is to do.
    private struct Settings: Encodable {
        let function: String
        let arguments: [String]
        let setup: String?
        let jobID: String
        let ignored: [String]
        let budget: Double
        let replay: String?
        let command: String
    }

    private struct Report: Decodable {
        let text: String
        let page: String
        let junit: String
        let summary: SuiteSummary
    }

    @Argument(help: ArgumentHelp("The job.", valueName: "module:function"))
    var function: String

    @Argument(help: "Its arguments, each as VALUE or NAME=VALUE. A value is JSON, or else a string.")
    var arguments: [String] = []

    @Option(
        help: ArgumentHelp(
            "A function that makes the data first. It may return or yield the job's first arguments.",
            valueName: "module:function"))
    var setup: String?

    @Option(
        help: ArgumentHelp(
            "A table, TABLE.COLUMN or an effect that may differ, as the report names it. A star stands for any text. "
                + "Repeat it for more.", valueName: "name"))
    var ignore: [String] = []

    @Option(help: ArgumentHelp("The id that the job gets from its queue. Default: a new one.", valueName: "id"))
    var jobId: String?

    @Option(help: ArgumentHelp("The longest time for all repetitions.", valueName: "seconds"))
    var budget: Double = 600

    @Option(help: ArgumentHelp("Make only the run that a finding names.", valueName: "name"))
    var only: String?

    @Flag(name: .shortAndLong, help: "Do not ask before the first call, which has its real effects.")
    var yes: Bool = false

    @OptionGroup var common: VerifyOptions
    @OptionGroup var output: OutputOptions
    @ParentCommand var parent: VerifyCommand

    func validate() throws {
        guard budget > 0, budget <= 86_400 else {
            throw ValidationError("--budget must be above 0, and at most 86400.")
        }
        if common.partial.acceptPartial {
            throw ValidationError("--accept-partial does not apply: raise --budget, or give the job less data.")
        }
        // The parser accepts the options of 'holdfast verify' here too.
        if parent.hasOptionsForLocks { throw ValidationError("An option of 'holdfast verify' does not apply to jobs.") }
    }

    func run() async throws { try await judging(verify) }

    private func verify() async throws {
        try OutputFile.check([common.junit, common.html].compactMap(\.self))
        if !yes {
            try Confirmation.require(
                "\(function) runs once for real, with the tasks that it enqueues: it writes to its databases, and "
                    + "sends its requests and mails.")
        }
        try output.remark("Calling \(function) once, and then repeating it on copies of its data.")
        let report = try await check()
        try conclude(
            Conclusion(report.summary.verdict),
            files: [(common.junit, { report.junit }), (common.html, { report.page })]
        ) {
            if output.json { return try Output.standard.json(report.summary) }
            try Output.standard.line(output.quiet ? report.summary.headline : report.text)
        }
    }

    private var settings: Settings {
        let options = [("--setup", setup), ("--job-id", jobId)] + ignore.map { ("--ignore", $0) }
        let words =
            ["holdfast", "verify", "job", function] + arguments
            + options.flatMap { name, value in value.map { [name, $0] } ?? [] }
        let id = jobId ?? UUID().uuidString.lowercased()  // tidy:allow seam because jobs may parse it as a UUID
        return Settings(
            function: function, arguments: arguments, setup: setup, jobID: id,
            ignored: ignore, budget: budget, replay: only.map { "1:\($0)" },
            command: words.map(\.shellWord).joined(separator: " "))
    }

    private func check() async throws -> Report {
        let folder = FileManager.default.temporaryDirectory.appending(path: "holdfast-job-\(UUID())")
        try FileManager.default.createDirectory(
            at: folder, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
        defer { try? FileManager.default.removeItem(at: folder) }
        let file = folder.appending(path: "job.json")
        try JSONEncoder().encode(settings).write(to: file)
        let program = try OwnProgram.path()
        let python = PythonCommand.interpreter(beside: program)
        var command = Command(python, ["-m", "holdfast_agents.testing._suite.job", file.path])
        command.environment = .inheritAnd(["HOLDFAST_PROGRAM": program])
        let child = try await ChildProcess.start(command)
        let status = await withTaskCancellationHandler {
            await child.wait()
        } onCancel: {
            _ = child.signal(.interrupt)
        }
        try Task.checkCancellation()
        let result = try Data(contentsOf: file)
        if let report = try? JSONDecoder().decode(Report.self, from: result) { return report }
        let failure = try? JSONDecoder().decode([String: String].self, from: result)["failure"]
        throw CommandFailure(
            failure ?? "\(python) has ended without a result (\(status)). Install this release of holdfast-agents "
                + "there, or name the project's Python in HOLDFAST_PYTHON", code: .undecided)
    }
}
