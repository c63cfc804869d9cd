import CProcess

extension ChildProcess {
    /// Starts a process, and returns when it runs its own code.
    ///
    /// - Throws: `ProcessError` when the executable is missing or cannot run, when a stream or the directory cannot be
    ///   opened, or when the kernel refuses. Nothing is left behind then.
    public static func start(_ command: Command) async throws(ProcessError) -> ChildProcess {
        try await start(command, groupGuard: nil)
    }

    /// - Parameter groupGuard: The child writes its group to this pipe before it runs the program.
    static func start(_ command: Command, groupGuard: PipeWriter?) async throws(ProcessError) -> ChildProcess {
        defer { withExtendedLifetime(groupGuard) {} }
        let words = ([command.executable] + command.arguments).map { Array($0.utf8) }
        var request = StartRequest(
            path: try Executable.find(words[0]), words: words, environment: command.environment.entries(),
            directory: command.directory, streams: [], grouping: command.grouping, keepsGroup: command.keepsGroup,
            diesWithParent: command.diesWithParent, leavesTerminal: command.leavesTerminal,
            groupGuard: groupGuard?.descriptor ?? -1)
        try request.validate()
        var streams = StandardStreams()
        let started: cprocess_started
        do {
            try streams.open(command)
            request.streams = streams.childs
            started = try await request.start()
        } catch {
            streams.closeAll()
            throw error
        }
        streams.closeChilds()
        return ChildProcess(
            pid: started.pid, pidfd: started.pidfd, command: command, input: streams.input.map(PipeWriter.init),
            output: streams.output.map(PipeReader.init), error: streams.error.map(PipeReader.init))
    }
}
