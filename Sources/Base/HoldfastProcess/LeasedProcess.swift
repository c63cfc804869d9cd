import CProcess
import Glibc
public import HoldfastRuntime

/// A program that may run only until a deadline that this process extends. In all other respects the program runs as if
/// this process had replaced itself by exec: it has the same descriptors, the same ignored signals and, if there is a
/// terminal, the same process group.
///
/// A supervisor (`supervisor.c`), a small process between the two, knows the deadline. If the deadline passes without
/// an extension, or if this process ends for whatever reason, the supervisor kills the program and all processes that
/// it has started, including those in other groups and sessions. On a terminal, this process is stopped and continued
/// together with the program.
///
/// - Precondition: This process starts no other children meanwhile. If only the supervisor is killed, all children of
///   this process are ended in its place.
public final class LeasedProcess: Sendable {
    private let supervisor: ChildProcess
    private let control: Int32
    private let runtime: any Runtime

    private init(_ supervisor: ChildProcess, control: Int32, runtime: any Runtime) {
        self.supervisor = supervisor
        self.control = control
        self.runtime = runtime
    }

    /// Whether there is a terminal. The program must then stay in this process's group, because the terminal stops
    /// processes of other groups when they read from it.
    public static var sharesTerminal: Bool {
        ProcessStat(pid: getpid())?.hasTerminal ?? (isatty(STDIN_FILENO) == 1)
    }

    /// Socket activation names this process by it (sd_listen_fds(3)), and the program would take it for another's.
    private static let foreign: Set<String> = ["LISTEN_PIDFDID"]

    /// Starts a program, and returns when it runs its own code.
    ///
    /// - Parameters:
    ///   - words: The program's name or path, and its arguments.
    ///   - variables: Environment variables in addition to those of this process.
    ///   - until: The deadline. The program is killed then unless ``mayRun(until:)`` has extended it.
    ///   - killAfter: How long the processes may take to end after SIGTERM.
    ///   - handsSignalsOn: Whether the program gets every signal that this process gets, from now on until this process
    ///     ends. Signals caused by this process's own faults are excluded.
    /// - Throws: `ProcessError` when the program does not run.
    public static func start(
        _ words: [[UInt8]], variables: [String: String] = [:], until: Instant, killAfter: Duration,
        handsSignalsOn: Bool = false, runtime: any Runtime = LiveRuntime()
    ) async throws(ProcessError) -> LeasedProcess {
        precondition(!words.isEmpty, "a program has a name")
        var ends: [Int32] = [-1, -1]
        let code = cprocess_control(&ends)
        if code != 0 { throw .system(operation: "opening a socket to a supervisor", errno: code) }
        defer { close(ends[1]) }
        // A signal that comes before the program runs waits for it in the socket.
        if handsSignalsOn { cprocess_hand_signals_on(ends[0]) }
        cprocess_adopt_orphans()
        do {
            var request = StartRequest(
                path: try Executable.find(words[0]), words: words,
                environment: Command.Environment.inheritBut(foreign, variables).entries(),
                streams: StandardStreams.inherited)
            request.grouping = sharesTerminal ? .shared : .ownGroup
            request.supervision = cprocess_supervision(
                control: ends[1], holder: getpid(), until: until.nanoseconds, grace: killAfter.nanoseconds)
            try request.validate()
            let started = try await request.start()
            let supervisor = ChildProcess(
                pid: started.pid, pidfd: started.pidfd, command: Command(String(showing: words[0])), input: nil,
                output: nil, error: nil)
            let process = LeasedProcess(supervisor, control: ends[0], runtime: runtime)
            // The signals' way must stay open.
            if handsSignalsOn { _ = Unmanaged.passRetained(process) }
            return process
        } catch {
            if !handsSignalsOn { close(ends[0]) }
            throw error
        }
    }

    /// The end of this object is the end of the program.
    deinit { close(control) }

    /// Extends the deadline after which the program is killed. The call never waits.
    public func mayRun(until: Instant) { cprocess_run_until(control, until.nanoseconds) }

    /// Waits until the program has ended. Throws as soon as the waiting task is cancelled, and does not end the program
    /// then.
    ///
    /// If the program exits by itself, background processes that it left behind keep running. If a signal ends it, they
    /// are ended too, before this method returns.
    public func waitUnlessCancelled() async throws(CancellationError) -> ExitStatus {
        await settled(try await supervisor.waitUnlessCancelled())
    }

    /// Asks the program and all processes that it has started to end, and kills the remaining ones after the time given
    /// at its start. Returns when none of them is running. Cancelling the caller has no effect, because this is
    /// clean-up.
    @discardableResult
    public func terminate() async -> ExitStatus {
        cprocess_end(control)
        // It may have been stopped.
        supervisor.signal(.resume)
        return await settled(await supervisor.wait())
    }

    private func settled(_ status: ExitStatus) async -> ExitStatus {
        // The program ended so, or the supervisor itself: then its orphans have come here.
        guard status == .signalled(SIGKILL) else { return status }
        let runtime = self.runtime
        try? await runtime.shielded {
            let patience = runtime.now.advanced(by: .seconds(1))
            while cprocess_end_descendants() > 0, runtime.now < patience {
                try await runtime.sleep(for: .milliseconds(1))
            }
        }
        return status
    }
}
