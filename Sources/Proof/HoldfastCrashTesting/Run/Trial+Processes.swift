import HoldfastChaos
import HoldfastProcess
import HoldfastRaces
import HoldfastRuntime

/// A command of the crash file that a run has started.
struct TrialProcess: Sendable {
    /// Nil for a `count` command.
    let role: Role?
    /// Counts the processes of the program from 1; nil for the commands around it.
    let number: Int?
    /// The task of a race that it works for.
    let racer: Racer?
    let child: ChildProcess
    let started: Instant
    /// The file with its output.
    let log: String
    var watcher: OwnedTask?
    var status: ExitStatus?

    var isProgram: Bool { number != nil }
}

extension Trial {
    /// The indices of the program's processes that have not ended.
    var running: [Int] { processes.indices.filter { processes[$0].isProgram && processes[$0].status == nil } }

    /// Starts a process of the program, with addresses of the stand-ins that only it has.
    /// - Returns: its index.
    @discardableResult
    func launch(_ role: Role, for racer: Racer? = nil) async throws -> Int {
        let number: Int = processes.count(where: \.isProgram) + 1
        var variables: [String: String] = [:]
        for service in Set(file.routes.map(\.variable)) {
            variables[service] = try await server.listen(for: Exchange.Origin(process: number, service: service))
        }
        if let model = file.model {
            let url: String = try await server.listen(for: Exchange.Origin(process: number, service: nil))
            for name in model.variables { variables[name] = url }
            if context.upstream == nil {
                // SDKs refuse to start without a key, and a program that misses the stand-in must not spend money.
                variables["OPENAI_API_KEY"] = "stand-in"
                variables["ANTHROPIC_API_KEY"] = "stand-in"
                variables["OPENAI_AGENTS_DISABLE_TRACING"] = "1"
                // The first of LangSmith's variables that is set decides.
                variables["LANGSMITH_TRACING_V2"] = "false"
            }
        }
        let direct: [String] = [Environment.variable("no_proxy") ?? Environment.variable("NO_PROXY"), "127.0.0.1"]
            .compactMap(\.self)
        for name in ["no_proxy", "NO_PROXY"] { variables[name] = direct.joined(separator: ",") }
        note(.process, "\(role.rawValue) begins", process: number, racer: racer)
        return try await spawn(
            file.commands[role] ?? "", role: role, number: number, racer: racer, variables: variables)
    }

    /// Runs `setup` or `teardown`, if the file has it. Processes that it leaves behind live until the run ends.
    func perform(_ role: Role) async throws {
        guard let line = file.commands[role] else { return }
        try await complete(try await spawn(line, role: role), name: role.rawValue)
    }

    /// Asks the `count` commands how often each effect has happened.
    func count() async throws -> [String: Int] {
        var counts: [String: Int] = [:]
        for (place, line) in file.counts.enumerated() {
            let output: String = "\(folder)/\(processes.count).out"
            try await complete(try await spawn(line, role: nil, output: output), name: "count")
            let text: String = String(endOfFile: output, atMost: StandInServer.bodyLimit).replacing(id, with: "{run}")
            let title: String = file.counts.count > 1 ? "count \(place + 1)" : "count"
            for (name, count) in try EffectCounts.parse(text) {
                counts[name.isEmpty ? title : "\(title) of \(name)"] = count
            }
        }
        return counts
    }

    /// Kills all processes of the program, and returns when they have ended.
    func killProgram() async {
        let victims: [Int] = running
        for index in victims { processes[index].child.signalTree(.kill) }
        for index in victims { ended(index, await processes[index].child.wait()) }
    }

    func releaseProcesses() async {
        for process in processes {
            if process.role == .setup || process.status == nil { process.child.signalTree(.kill) }
            await process.child.terminateGroup(grace: .zero, runtime: runtime)
            await process.watcher?.end()
            await context.guardian.release(process.child)
            process.child.releaseGroup()
        }
    }

    /// The last lines of a log.
    static func tail(of path: String) -> String {
        String(endOfFile: path, atMost: 8192).split(whereSeparator: \.isNewline).suffix(15).map { String($0).brief }
            .joined(separator: "\n")
    }

    private func spawn(
        _ line: String, role: Role?, number: Int? = nil, racer: Racer? = nil, variables: [String: String] = [:],
        output: String? = nil
    ) async throws -> Int {
        let index: Int = processes.count
        let log: String = "\(folder)/\(index).log"
        var values: [String: String] = [
            "{run}": id + (racer.map { "_\($0.rawValue)" } ?? ""), "{dir}": folder + "/dir",
        ]
        if let race = file.race { (values["{race}"], values["{task}"]) = (id, racer.map { race[$0].text }) }
        // In one pass, so that the text of a task stays as it is.
        let filled: String = line.replacing(/\{[a-z]+\}/) { values[String($0.output)]?.shellWord ?? String($0.output) }
        var command: Command = Command("sh", ["-c", filled])
        command.directory = file.directory
        command.environment = .inheritAnd(file.variables.merging(variables) { $1 })
        (command.output, command.error) = (.file(output ?? log), .file(log))
        command.leavesTerminal = true
        let child: ChildProcess = try await context.guardian.start(command)
        processes.append(
            TrialProcess(role: role, number: number, racer: racer, child: child, started: runtime.now, log: log))
        processes[index].watcher = runtime.own { await self.ended(index, await child.wait()) }
        return index
    }

    private func complete(_ index: Int, name: String) async throws {
        try await wait(for: file.timeout) { processes[index].status != nil }
        let status: ExitStatus? = processes[index].status
        if status?.isSuccess == true { return }
        let output: String = Self.tail(of: processes[index].log)
        throw ChaosError(
            "the command '\(name)' \(status.map { "failed (\($0))" } ?? "did not end in time; raise 'timeout'")"
                + (output.isEmpty ? "" : ":\n\(output)"))
    }

    private func ended(_ index: Int, _ status: ExitStatus) {
        guard processes[index].status == nil else { return }
        processes[index].status = status
        defer { wakeUp.signal() }
        guard let role = processes[index].role, let number = processes[index].number else { return }
        // As in a container, the end of the command is the end of all that it has started.
        processes[index].child.signalTree(.kill)
        note(.process, "\(role.rawValue) ends (\(status))", process: number)
        record.lastExit = "'\(role.rawValue)' ended (\(status))"
        if role == .cancel {
            if case .exited(1...) = status { record.problem = "the command 'cancel' failed (\(status))" }
            return
        }
        if let racer = processes[index].racer { return ended(racer, role, status) }
        let isAnswered: Bool? = needsFinalAnswer ? record.hasFinalAnswer : nil
        round.add(status, of: role, waitStatus: file.waitStatus, hasFinalAnswer: isAnswered)
    }
}
