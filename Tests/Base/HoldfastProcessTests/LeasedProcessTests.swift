import Foundation
import HoldfastProcess
import HoldfastRuntime
import TestWorld
import Testing

/// The holder of a lease is a process of its own here, for it is killed and stopped.
@Suite("A program that runs under a lease", .timeLimit(.minutes(1)))
struct LeasedProcessTests {
    /// What a shell can start: in its group, in a session of its own, and without a parent.
    private static let everywhere = """
        sleep 1000 & echo $!
        setsid sh -c 'echo $$; exec sleep 1000' &
        (setsid sh -c 'echo $$; exec sleep 1000' &)
        echo $$; wait; wait; sleep 1000
        """

    /// Runs a script under a lease, and `body` once it has told the numbers of so many processes.
    private func withHolder(
        _ script: String, lease: Duration = .seconds(1000), killAfter: Duration = .milliseconds(200), tells count: Int,
        _ body: (ChildProcess, [ProcessIdentity], inout PipeLines.Iterator) async throws -> Void
    ) async throws {
        let fixture = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appending(path: "holdfast-fixture").path
        var command = Command(fixture, ["lease", "\(lease.milliseconds)", "\(killAfter.milliseconds)", script])
        command.output = .pipe
        // Away from the terminal of whoever runs the tests.
        command.grouping = .ownSession
        let holder = try await ChildProcess.start(command)
        var processes: [ProcessIdentity] = []
        defer {
            holder.signal(.kill)
            for process in processes { process.signal(.kill) }
        }
        var lines = try #require(holder.output).lines().makeAsyncIterator()
        for _ in 0..<count {
            let pid = try #require(try await lines.next().flatMap { Int32($0) })
            processes.append(try #require(ProcessIdentity(pid: pid)))
        }
        try await body(holder, processes, &lines)
    }

    @Test func diesWithItsHolderAndSoDoesAllThatItHasStarted() async throws {
        try await withHolder(Self.everywhere, tells: 4) { holder, processes, _ in
            holder.signal(.kill)
            for process in processes { try await process.waitForEnd() }
        }
    }

    @Test func diesWhenOnlyTheSupervisorIsKilled() async throws {
        try await withHolder(Self.everywhere, tells: 4) { holder, processes, lines in
            let parents = processes.compactMap { ProcessStat(pid: $0.pid)?.parent }
            let supervisor = try #require(parents.first { ProcessStat(pid: $0)?.parent == holder.pid })
            // Whoever kills processes by the holder's name or arguments must not get both at once.
            let name = try String(contentsOfFile: "/proc/\(supervisor)/cmdline", encoding: .utf8)
            #expect(name.split(separator: "\0") == ["hf-supervisor"])
            #expect(ProcessIdentity(pid: supervisor)?.signal(.kill) == true)
            for process in processes { try await process.waitForEnd() }
            #expect(try await lines.next() == "ended: ended by SIGKILL")
        }
    }

    @Test func diesWithTheLeaseOfAHolderThatStandsStill() async throws {
        try await withHolder(Self.everywhere, tells: 4) { holder, processes, lines in
            let identity = try #require(ProcessIdentity(pid: holder.pid))
            holder.signal(Signal(rawValue: SIGUSR2))
            try await eventually { identity.isStopped || !holder.isRunning }
            for process in processes { try await process.waitForEnd() }
            holder.signal(.resume)
            #expect(try await lines.next() == "ended: ended by SIGKILL")
        }
    }

    @Test func diesWithALeaseThatIsNeverExtended() async throws {
        try await withHolder("exec sleep 1000", lease: .milliseconds(200), tells: 0) { _, _, lines in
            let ended = try await lines.next()
            #expect(ended == "ended: ended by SIGKILL")
        }
    }

    @Test func isAskedFirst() async throws {
        // One listens, one that has left the group does not.
        let script = """
            trap 'echo told; exit 5' TERM
            setsid sh -c 'trap "" TERM; echo $$; while :; do sleep 0.1; done' &
            while :; do sleep 0.1; done
            """
        try await withHolder(script, killAfter: .seconds(1000), tells: 1) { holder, processes, lines in
            holder.signal(Signal(rawValue: SIGUSR1))
            let told = try await lines.next()
            #expect(processes[0].signal(.kill), "it has time left")
            let ended = try await lines.next()
            #expect(told == "told" && ended == "ended: exit status 5")
            #expect(!processes[0].isAlive)
        }
    }

    @Test func whatDoesNotListenIsEndedThen() async throws {
        let script = #"setsid sh -c 'trap "" TERM; echo $$; exec sleep 1000' & wait"#
        try await withHolder(script, tells: 1) { holder, processes, lines in
            holder.signal(Signal(rawValue: SIGUSR1))
            let ended = try await lines.next()
            #expect(ended == "ended: ended by SIGTERM")
            #expect(!processes[0].isAlive)
        }
    }

    @Test func isEndedThoughItStandsStill() async throws {
        let script = "echo $$; kill -s STOP $$; exec sleep 1000"
        try await withHolder(script, killAfter: .seconds(1000), tells: 1) { holder, processes, lines in
            while !processes[0].isStopped { await Task.yield() }
            holder.signal(Signal(rawValue: SIGUSR1))
            let ended = try await lines.next()
            #expect(ended == "ended: ended by SIGTERM")
        }
    }

    @Test func takesWhatItHasStartedAlongWhenASignalEndsIt() async throws {
        let script = "setsid sh -c 'echo $$; kill $PPID; exec sleep 1000' & wait"
        try await withHolder(script, tells: 0) { _, _, lines in
            let pid = try #require(try await lines.next().flatMap { Int32($0) })
            #expect(try await lines.next() == "ended: ended by SIGTERM")
            let leftover = ProcessIdentity(pid: pid)
            #expect(leftover == nil)
            leftover?.signal(.kill)
        }
    }

    @Test func leavesWhatItHasStartedBehindWhenItEndsByItself() async throws {
        try await withHolder("sleep 1000 >&- & echo $!; exit 3", tells: 1) { _, processes, lines in
            let ended = try await lines.next()
            #expect(ended == "ended: exit status 3")
            #expect(processes[0].isAlive)
        }
    }
}
