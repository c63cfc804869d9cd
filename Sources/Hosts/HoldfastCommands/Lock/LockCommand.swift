import ArgumentParser
import Foundation
import HoldfastConnection
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

struct LockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lock", abstract: "Run a command while holding a lock.",
        discussion: """
            The lock is renewed while the command runs, and released when it ends. With --and, all names are locked at \
            once or none is.

            The command's environment has:
              HOLDFAST_LOCK_NAME        The name; with --and, one name per line.
              HOLDFAST_LOCK_TOKEN       The fencing token. Send it with every write.
              HOLDFAST_LOCK_READ_TOKEN  With --shared, instead of HOLDFAST_LOCK_TOKEN.
              HOLDFAST_LOCK_SLOT        With --slots: the slot's number, from 0. Each slot
                                        has a lock with its own name.
              HOLDFAST_LOCK_OWNER       The holder's id.
              HOLDFAST_LOCK_TTL         The lease's TTL in seconds.

            If the lease is lost, the command and all processes that it started get SIGTERM, and SIGKILL after \
            --kill-after. If 'holdfast lock' itself is killed, or stopped until the lease ends, they get SIGKILL. \
            Background processes that the command leaves behind when it ends by itself are left alone. Otherwise the \
            command runs as with env(1): it has the same terminal, open files and ignored signals, and it gets the \
            signals that 'holdfast lock' gets.

            After a lost lease, the next holder may begin while the command still has its --kill-after. After \
            --hold-at-most, the lock is released only when the command has ended.

            The signals cannot reach the processes of another user, so write 'sudo holdfast lock', and not '-- sudo'. \
            Nor do they reach processes that a service starts, as with 'docker run'. If 'holdfast lock' and its helper \
            hf-supervisor are killed together, only the command itself ends. In a systemd unit, set KillMode=mixed, or \
            the command gets SIGTERM twice.

            Exit status: the command's own, or 128 + n if signal n ended it. Otherwise 75 others hold the lock, 76 the \
            lease was lost, 69 no majority of the lock nodes answers, 2 the command line is wrong, 126 the command \
            cannot be executed, 127 the command was not found, 130 interrupted while waiting. If your command uses the \
            same numbers: only those of 'holdfast lock' come with a line 'holdfast: …' on standard error.

            Examples:
              holdfast lock nightly-report -- ./report.sh
              holdfast lock deploy --wait 5m --ttl 30 -- make deploy
              holdfast lock deploy --wait forever -- sh -c 'echo "$HOLDFAST_LOCK_TOKEN"'
              holdfast lock accounts/1 --and accounts/2 --wait 10s -- ./transfer.sh
              holdfast lock catalogue --shared --wait 10s -- ./export.sh
              holdfast lock encoders --slots 4 --wait forever -- ./encode.sh film.mkv
            """)

    @Argument(help: "The lock's name, 1 to 512 bytes.")
    var name: String

    @Option(
        name: .customLong("and"),
        help: ArgumentHelp(
            "Another name to lock together with the first. Repeatable, up to 255 times.", valueName: "name"))
    var others: [String] = []

    @Flag(help: "Share the lock with other readers. A client that locks without --shared excludes all readers.")
    var shared = false

    @Option(
        help: ArgumentHelp(
            "Let this many clients hold the name at once, each in its own slot. All must give the same number.",
            valueName: "count"))
    var slots: Int?

    @Option(
        help: ArgumentHelp(
            "The lease's TTL: how long others wait if this process dies. It is renewed after a third of it.",
            valueName: "time"))
    var ttl = SpanArgument(.seconds(10))

    @Option(
        help: ArgumentHelp(
            "How long to wait while others hold the lock or lock nodes are missing. Default: one attempt.",
            valueName: "time|forever"))
    var wait: WaitArgument?

    @Option(
        help: ArgumentHelp("End the command and release the lock after this time.", valueName: "time"))
    var holdAtMost: SpanArgument?

    @Option(
        help: ArgumentHelp(
            "The holder's name in 'holdfast locks'. Default: the host name and the process id.",
            valueName: "text"))
    var label: String?

    @Option(help: ArgumentHelp("How long after SIGTERM the remaining processes get SIGKILL.", valueName: "time"))
    var killAfter = SpanArgument(.seconds(5))

    @OptionGroup var connection: ConnectionOptions

    /// Only the first word, see ``GivenArguments/prepared(_:)``.
    @Argument(
        parsing: .postTerminator, help: "The command to run, after '--', with its arguments.", completion: .file())
    var command: [String]

    func validate() throws {
        if command.isEmpty { throw ValidationError("Give the command to run after '--'.") }
        if !others.isEmpty, shared || slots != nil {
            throw ValidationError("--and cannot be combined with --shared or --slots.")
        }
        if shared, slots != nil { throw ValidationError("Give --shared or --slots, not both.") }
    }

    func run() async throws {
        try await endLikeChild(runLocked)
    }

    private func runLocked() async throws -> HoldfastProcess.ExitStatus {
        let runtime = LiveRuntime()
        let names = try ([name] + others).map { text throws in try LockName(text) }
        let words = GivenArguments.command
        // Without an executable command there is no reason to wait for the lock.
        _ = try Executable.find(words[0])
        var configuration = try connection.lockConfiguration()
        if let label { configuration.label = label }
        configuration.expectsContention = true
        // A new process has not measured the nodes yet, and would take usual answers for slow ones.
        configuration.shortestHedgeDelay = .milliseconds(100)
        let handler = try Self.quitHandler()
        defer { handler?.remove() }

        let child = LockedChild(words, limit: holdAtMost?.duration, killAfter: killAfter.duration)
        let began = runtime.now
        let usual = Duration.seconds(5)
        let store: RedisClient? = try connection.storeClient(beside: configuration, transport: connection.transport)
        let locks = try await LockCluster.connect(
            configuration, patience: wait.map { max($0.duration ?? .seconds(1_000_000_000), usual) } ?? usual,
            transport: try connection.transport(to: configuration.nodes), runtime: runtime, observe: child.observe
        ).registered(with: store)
        let patience = wait?.lockWait(after: began.duration(to: runtime.now)) ?? .none
        return try await withCleanUp({ await locks.close() }) {
            do { return try await run(child, with: locks, names, patience) } catch let error as LockError {
                throw try await explained(error, names, locks)
            }
        }
    }

    /// Names the holder of a lock that was refused.
    private func explained(_ error: LockError, _ names: [LockName], _ locks: LockCluster) async throws -> any Error {
        guard case .held = error else { return error }
        let held = try slots.map { count in try (0..<count).map { try LockName("\(names[0].text)#\($0)") } } ?? names
        guard let holder = await locks.holder(of: held) else { return error }
        return CommandFailure("\(error); the holder is \(holder.visible)", code: .notAcquired)
    }

    private func run(
        _ child: LockedChild, with locks: LockCluster, _ names: [LockName], _ wait: LockWait
    ) async throws -> HoldfastProcess.ExitStatus {
        let ttl = ttl.duration
        if shared {
            return try await locks.withSharedLock(names[0], ttl: ttl, wait: wait) { lease in
                try await child.run(.init(lease)) { lease.validUntil }
            }
        }
        if let slots {
            return try await locks.withSlot(of: names[0], slots: slots, ttl: ttl, wait: wait) { lease in
                try await child.run(.init(lease, isSlot: true)) { lease.validUntil }
            }
        }
        return try await locks.withLocks(names, ttl: ttl, wait: wait) { lease in
            try await child.run(.init(lease)) { lease.validUntil }
        }
    }

    /// While it waits for the lock, SIGQUIT is answered like SIGTERM, and signals that this process was started to
    /// ignore are ignored. The command's signals are its own affair, see ``LockedChild``.
    private static func quitHandler() throws -> SignalHandler? {
        guard let interruption = Interruption.current else { return nil }
        interruption.ignore { $0.wasIgnored }
        if Signal.quit.wasIgnored { return nil }
        return try SignalHandler(.quit) {
            if interruption.signalled(.quit) { _exit(ExitCode.interrupted.rawValue) }
        }
    }
}
