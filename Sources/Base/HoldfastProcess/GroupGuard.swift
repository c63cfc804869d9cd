/// Kills process groups when this process ends, for whatever reason, even after SIGKILL.
///
/// `Command.diesWithParent` reaches a child, but not the processes that the child has started. The guard is a shell in
/// its own session, which needs only `sh`. It reads the groups from a pipe. The end of the pipe means that this process
/// has ended, and then the guard kills the remaining groups.
public actor GroupGuard {
    /// The last one is told of new groups. The others are those that two first calls at once have started: a guard that
    /// is dropped believes that this process has ended.
    private var shells: [ChildProcess] = []
    private var groups: Set<Int32> = []

    public init() {}

    private static let script = """
        live=' '
        while read -r sign group; do
            case $sign in
            +) case $live in *" $group "*) ;; *) live="$live$group " ;; esac ;;
            -) case $live in *" $group "*) live="${live%% "$group" *} ${live#* "$group" }" ;; esac ;;
            esac
        done
        for group in $live; do kill -s KILL -- "-$group" 2>/dev/null; done
        """

    /// Starts a child in a kept group of its own, which is protected before the program runs.
    ///
    /// - Throws: `ProcessError` when the child or the guard cannot be started. Nothing is left behind then.
    public func start(_ command: Command) async throws(ProcessError) -> ChildProcess {
        var command: Command = command
        if command.grouping == .shared { command.grouping = .ownGroup }
        command.keepsGroup = true
        if shells.last?.isRunning != true { try await startShell() }
        let child: ChildProcess = try await ChildProcess.start(command, groupGuard: shells.last?.input)
        do { try await protect(child) } catch {
            child.killGroup(.kill)
            _ = await child.wait()
            child.releaseGroup()
            throw error
        }
        return child
    }

    /// Protects the group of a child that runs already: from now on it does not outlive this process. Prefer
    /// ``start(_:)``, which leaves no time in which the group is unprotected.
    ///
    /// - Precondition: The child leads a group that is kept (`Command.keepsGroup`), so that its number cannot be
    ///   reused.
    /// - Throws: `ProcessError` when the guard cannot be started; the child is not protected then.
    public func protect(_ child: ChildProcess) async throws(ProcessError) {
        precondition(child.command.keepsGroup, "a group that is not kept may be another's by the time of the kill")
        groups.insert(child.pid)
        do {
            try await tell("+ \(child.pid)\n")
        } catch {
            groups.remove(child.pid)
            throw error
        }
    }

    /// Ends the protection of a group. Call it before `ChildProcess.releaseGroup()`.
    public func release(_ child: ChildProcess) {
        guard groups.remove(child.pid) != nil else { return }
        // A guard that is gone has nothing to forget.
        for shell in shells { try? shell.input?.offer(Array("- \(child.pid)\n".utf8)) }
    }

    private func tell(_ line: String) async throws(ProcessError) {
        if let input = shells.last?.input, (try? input.offer(Array(line.utf8))) != nil { return }
        try await startShell()
    }

    /// Starts the first guard, or replaces one that was killed, with all groups that there are now.
    private func startShell() async throws(ProcessError) {
        var command = Command("sh", ["-c", Self.script])
        command.input = .pipe
        command.output = .null
        command.error = .null
        command.grouping = .ownSession
        command.diesWithParent = false
        let started = try await ChildProcess.start(command)
        guard let input = started.input else { preconditionFailure("a pipe was asked for") }
        for group in groups { try input.offer(Array("+ \(group)\n".utf8)) }
        shells.removeAll { !$0.isRunning }
        shells.append(started)
    }
}
