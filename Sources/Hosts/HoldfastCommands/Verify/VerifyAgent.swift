import ArgumentParser
import Foundation
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastCluster
import HoldfastCrashTesting
import HoldfastLocks
import HoldfastProcess
import HoldfastRuntime

/// `holdfast verify agent`
struct VerifyAgent: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "agent",
        abstract: "Crash-test your own agent, in any language: does it pay twice, or lose updates?",
        discussion: """
            Runs your program against a stand-in model and stand-in services, first without faults. Then each fault \
            strikes each request to the model and each effect, in a run of its own: the program is killed, paused or \
            started twice, and answers are lost, late or 503. Every effect must happen as often as without faults.

            A file with 'race' names two tasks on the same data instead. The test runs them one after the other, and \
            then in every interleaving of their steps. Each result must be that of a serial order; see \
            docs/verify/races.md.

            The program needs no Holdfast and no API key. It only takes the addresses of its model and its services \
            from variables. A crash file names its commands and effects; see docs/verify/agent-crashes.md. An agent \
            file needs no crash file: stand-ins replace its programs, requests, jobs and tasks.

            Requests that a crash file forwards to a real service have real effects, in every run.

            Fields of --json: verdict, effects, boundaries, notes, and runs, each with name, outcome, finding, cause, \
            command and timeline. A race adds tasks, and the steps and data of each run. In the run aab, task a takes \
            two steps, and then task b goes on.

            Exit status: 0 every run was right or waits for a person, 1 an effect was repeated or lost, a race was \
            found, or a run got stuck, 2 there is no verdict, a command such as setup has failed, or the file or the \
            command line is wrong, 69 the servers for an agent file are not installed.

            Examples:
              holdfast verify agent --new
              holdfast verify agent crash.yml --html crash.html --junit crash.xml
              holdfast verify agent crash.yml --only kill-after@effect-2
              holdfast verify agent crash.yml --record https://api.openai.com/v1
              holdfast verify agent clerk.yml --model scripted:plan.json
              holdfast verify agent race.yml --new --race
              holdfast verify agent race.yml --only aab
            """)

    @Argument(help: "A crash file or an agent file.", completion: .file())
    var file: String = "crash.yml"

    @Flag(help: "Write a first crash file and a script for the model, and test nothing.")
    var new: Bool = false

    @Flag(help: "With --new: write a file in which two tasks race for the same data.")
    var race: Bool = false

    @Option(
        help: ArgumentHelp(
            "Run the program once with the real model at this address, and save its answers as the file's script.",
            valueName: "url"))
    var record: String?

    @Option(
        help: ArgumentHelp("The model's script, instead of the one that the file names.", valueName: "scripted:file"))
    var model: String?

    @Option(
        help: ArgumentHelp(
            "Make only these runs: a fault, a boundary, or one run such as kill-after@effect-2 or aab.",
            valueName: "name,name,…"))
    var only: String?

    @Option(
        help: ArgumentHelp(
            "The most runs, 10 to 10000; beyond it, they are sampled. Default: all faults, or 100 interleavings.",
            valueName: "count"
        ))
    var runs: Int?

    @Option(help: ArgumentHelp("How many runs go at once, 1 to 64.", valueName: "count"))
    var jobs: Int = CrashTest.Options().jobs

    @OptionGroup var common: VerifyOptions
    @OptionGroup var output: OutputOptions
    @ParentCommand var parent: VerifyCommand

    func validate() throws {
        guard (10...10_000).contains(runs ?? 10) else { throw ValidationError("--runs must be 10 to 10000.") }
        guard (1...64).contains(jobs) else { throw ValidationError("--jobs must be 1 to 64.") }
        if race, !new { throw ValidationError("--race goes with --new. A file with 'race' needs no flag.") }
        if new, record != nil { throw ValidationError("Give --new first, adapt the file, and then give --record.") }
        if let record, !record.hasPrefix("http://"), !record.hasPrefix("https://") {
            throw ValidationError("--record takes the address of the model's API, such as https://api.openai.com/v1.")
        }
        if let model, !model.hasPrefix("scripted:") {
            throw ValidationError("The test asks no real model: give --model scripted:FILE.")
        }
        // The parser accepts the options of 'holdfast verify' here too.
        if parent.hasOptionsForLocks {
            throw ValidationError("An option of 'holdfast verify' does not apply to agents; --only selects faults.")
        }
    }

    func run() async throws { try await judging(verify) }

    /// The path that `--model` names.
    var givenScript: String? { model.map { GivenVariable.fromHome(String($0.trimmingPrefix("scripted:"))) } }

    private func verify() async throws {
        if new { return try writeFirstFiles() }
        try OutputFile.check([common.junit, common.html].compactMap(\.self))
        guard FileManager.default.fileExists(atPath: file) else {
            throw CommandFailure(
                "there is no file \(file); 'holdfast verify agent --new \(file.shellWord)' writes one", code: .usage)
        }
        let text: String = try GivenFile.text(file)
        if CrashFile.isAgentFile(text) { return try finish(try await testAgentFile()) }
        let crashFile: CrashFile = try CrashFile(yaml: text, path: file)
        for variable in crashFile.forwardedVariables {
            try Output.error.line("warning: requests to \(variable) are forwarded, and have real effects in every run")
        }
        if model != nil || record != nil, crashFile.scriptPath == nil {
            let reason: String =
                crashFile.isRace
                ? "has a race, whose model makes the 'calls' of each task; leave out --model and --record"
                : "has no model; add: model: {script: plan.json}"
            throw CommandFailure("\(file) \(reason)", code: .usage)
        }
        if let path = crashFile.agentPath {
            var race: CrashFile = crashFile
            try race.use(try AgentFile(path: path), program: try OwnProgram.path())
            return try finish(try await testOnOwnServers(race, nil))
        }
        guard let path = givenScript ?? crashFile.scriptPath else { return try finish(try await test(crashFile, nil)) }
        if let record { return try await self.record(crashFile, from: record, to: path) }
        guard FileManager.default.fileExists(atPath: path) else {
            throw CommandFailure("there is no script \(path); write it, or record it with --record URL", code: .usage)
        }
        try finish(try await test(crashFile, try ScriptedModel(path: path)))
    }

    private func testAgentFile() async throws -> CrashReport {
        let agent: AgentFile = try AgentFile(path: file)
        guard record == nil else {
            throw CommandFailure("--record needs a crash file; for an agent file, write the script", code: .usage)
        }
        let script: ScriptedModel? =
            try givenScript.map { try ScriptedModel(path: $0) }
            ?? agent.description.script.map { try ScriptedModel(json: $0) }
        guard let script else {
            throw CommandFailure(
                "the test asks no real model: write the calls of a typical run into a script, and give --model "
                    + "scripted:FILE. docs/verify/agent-crashes.md has an example", code: .usage)
        }
        return try await testOnOwnServers(
            try CrashFile(agent: agent, script: script, program: try OwnProgram.path()), script)
    }

    private func testOnOwnServers(_ crashFile: CrashFile, _ script: ScriptedModel?) async throws -> CrashReport {
        var crashFile: CrashFile = crashFile
        return try await withTemporaryCluster(nodes: 3) { cluster in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: cluster.nodeURLs))
            crashFile.variables = [
                "HOLDFAST_NODES": cluster.nodeURLs.joined(separator: ","), "HOLDFAST_STORE": cluster.storeURLs[0],
                "HOLDFAST_ARCHIVE": "",
            ]
            return try await test(crashFile, script)
        }
    }

    private func test(_ crashFile: CrashFile, _ script: ScriptedModel?) async throws -> CrashReport {
        var options: CrashTest.Options = CrashTest.Options()
        (options.seed, options.jobs, options.runs) = (common.seed, jobs, runs ?? (crashFile.isRace ? 100 : 10_000))
        options.acceptsPartial = common.partial.acceptPartial
        options.only = (only ?? "").split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }
        options.command += " \(file.shellWord)" + (model.map { " --model \($0.shellWord)" } ?? "")
        try output.remark(
            crashFile.isRace
                ? "Running the tasks of \(file) one after the other, to learn the right results."
                : "Running \(file) twice without faults, to learn its boundaries and effects.")
        let view: CrashView? = output.json || output.quiet ? nil : CrashView()
        defer { view?.clear() }
        return try await CrashTest(crashFile).run(script: script, options: options) { view?.show($0) }
    }

    private func finish(_ report: CrashReport) throws {
        try conclude(report.conclusion, files: [(common.junit, { report.junit }), (common.html, { report.page })]) {
            if output.json { return try Output.standard.json(report) }
            try CrashTable.write(report, quiet: output.quiet)
        }
    }
}
