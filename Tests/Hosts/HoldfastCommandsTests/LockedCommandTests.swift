import Foundation
import HoldfastCluster
import HoldfastProcess
import HoldfastRedis
import TestTags
import TestWorld
import Testing

/// What `holdfast lock` runs is covered by the lock, and in everything else runs as if it were not there.
@Suite("A locked command", .serialized, .timeLimit(.minutes(2)))
struct LockedCommandTests {
    /// Runs a shell script that gets the words `lock page … --` as `"$@"`, to give `holdfast` what only a shell can.
    private func shell(_ script: String, _ nodes: [String]) async throws -> Invocation {
        var command = Command("sh", ["-c", script, "sh", CommandLineTests.path, "lock", "page"] + nodes + ["--"])
        (command.output, command.error) = (.pipe, .pipe)
        let child = try await ChildProcess.start(command)
        let output = try await child.output?.readAll() ?? []
        let error = try await child.error?.readAll() ?? []
        return Invocation(
            status: await child.wait(), output: String(showing: output), error: String(showing: error))
    }

    @Test func nothingOfItRunsBesideTheNextHolder() async throws {
        try await withLockNodes { cluster, nodes in
            let script = "setsid sh -c 'echo $$; exec sleep 1000' & sleep 1000 & echo $!; wait; wait"
            var first = try await Running(["lock", "page", "--ttl", "20"] + nodes + ["--", "sh", "-c", script])
            defer { first.child.signal(.kill) }
            var started: [ProcessIdentity] = []
            defer { for process in started { process.signal(.kill) } }
            for _ in 0..<2 {
                let pid = try #require(try await first.line().flatMap { Int32($0) })
                started.append(try #require(ProcessIdentity(pid: pid)))
            }
            first.child.signal(.kill)
            for process in started { try await process.waitForEnd() }
            let early = try await holdfast(["lock", "page"] + nodes + ["--", "true"])
            #expect(early.status == .exited(75), "they have ended while the lease still keeps others out")
            for url in cluster.nodeURLs {
                let client = RedisClient(try RedisConfiguration(url: url))
                try await client.send(RedisCommand("DEL", "holdfast:lock:page"))
                await client.close()
            }
            let next = try await holdfast(["lock", "page", "--wait", "forever"] + nodes + ["--", "true"])
            #expect(next.status == .exited(0))
            #expect(!started.contains { $0.isAlive })
        }
    }

    /// As after the machine was suspended. The supervisor must not kill the command before `holdfast` can ask it to
    /// end.
    @Test(.lane(.alone)) func isAskedToEndWhenEverythingStoodStill() async throws {
        try await withLockNodes { _, nodes in
            let script = "trap 'echo told; exit' TERM; echo $$; while :; do sleep 0.1; done"
            var first = try await Running(["lock", "page", "--ttl", "1"] + nodes + ["--", "sh", "-c", script])
            defer { first.child.signal(.kill) }
            let pid = try #require(try await first.line().flatMap { Int32($0) })
            let supervisor = try #require(ProcessStat(pid: pid).flatMap { ProcessIdentity(pid: $0.parent) })
            supervisor.signal(.stop)
            first.child.signal(.stop)
            // So long beyond the end of the lease that it cannot be mere load.
            let next = try await holdfast(["lock", "page", "--wait", "forever"] + nodes + ["--", "sleep", "0.5"])
            #expect(next.status == .exited(0))
            supervisor.signal(.resume)
            first.child.signal(.resume)
            let outcome = try await first.end()
            #expect(outcome.output == "told" && outcome.status == .exited(76), "\(outcome)")
        }
    }

    /// Renewals put off the moment at which it would be killed.
    @Test(.lane(.alone)) func mayRunLongerThanItsLease() async throws {
        try await withLockNodes { _, nodes in
            let outcome = try await holdfast(["lock", "page", "--ttl", "500ms"] + nodes + ["--", "sleep", "1"])
            #expect(outcome.status == .exited(0), "\(outcome)")
        }
    }

    @Test func getsEverySignalThatHoldfastGets() async throws {
        let signals = [
            SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM, SIGTERM, SIGSTKFLT, SIGTSTP, SIGURG, SIGXCPU, SIGXFSZ,
            SIGVTALRM, SIGPROF, SIGWINCH, SIGIO, SIGPWR, 34, 64,
        ]
        try await withLockNodes { _, nodes in
            let traps = signals.map { "trap 'echo \($0)' \($0);" }.joined()
            var running = try await Running(
                ["lock", "page"] + nodes + ["--", "bash", "-c", "\(traps) echo in; while :; do sleep 0.05; done"])
            defer { running.child.signal(.kill) }
            #expect(try await running.line() == "in")
            for signal in signals {
                running.child.signal(Signal(rawValue: signal))
                #expect(try await running.line() == "\(signal)")
            }
        }
    }

    /// A stopped process ends only when it goes on.
    @Test func isEndedThoughItStandsStill() async throws {
        try await withLockNodes { _, nodes in
            var running = try await Running(
                ["lock", "page"] + nodes + ["--", "sh", "-c", "echo $$; kill -s STOP $$; exec sleep 1000"])
            defer { running.child.signal(.kill) }
            let command = try #require(try await running.line().flatMap { Int32($0) }.flatMap(ProcessIdentity.init))
            while !command.isStopped { await Task.yield() }
            running.child.signal(.terminate)
            #expect(try await running.end().status == .exited(143))
        }
    }

    @Test func hasTheDescriptorsThatTheShellOpened() async throws {
        try await withLockNodes { _, nodes in
            let listed = try await shell(#"exec 7</dev/null 9</dev/null; exec "$@" ls /proc/self/fd"#, nodes)
            // 3 is the directory that ls reads. Nothing of holdfast's own is there.
            #expect(listed.output == "0\n1\n2\n3\n7\n9\n", "\(listed)")
        }
    }

    /// A closed stream stays closed. Without care, a connection of holdfast's would get its number.
    @Test func hasNoStreamThatTheShellClosed() async throws {
        try await withLockNodes { _, nodes in
            let listed = try await shell(#"exec <&-; exec "$@" sh -c 'readlink /proc/$$/fd/0; cat'"#, nodes)
            #expect(listed.output == "/dev/null\n" && listed.error.contains("Bad file descriptor"), "\(listed)")
            let silent = try await shell(#"exec >&-; exec "$@" bash -c 'readlink /proc/$$/fd/1 >&2; :'"#, nodes)
            #expect(silent.error == "/dev/null\n", "\(silent)")
        }
    }

    @Test func isAsNiceAsHoldfast() async throws {
        try await withLockNodes { _, nodes in
            let unlocked = try await shell("exec nice -n 7 nice", nodes)
            let outcome = try await shell(#"exec nice -n 7 "$@" nice"#, nodes)
            #expect(Int(outcome.output.dropLast()) != nil && outcome.output == unlocked.output, "\(outcome)")
        }
    }

    /// `holdfast` itself needs more, and raises its own limit.
    @Test func mayOpenAsManyFilesAsTheShellAllows() async throws {
        try await withLockNodes { _, nodes in
            let outcome = try await shell(#"ulimit -Sn 20; exec "$@" sh -c 'ulimit -Sn'"#, nodes)
            #expect(outcome.output == "20\n", "\(outcome)")
        }
    }

    @Test func ignoresWhatHoldfastWasStartedToIgnore() async throws {
        try await withLockNodes { _, nodes in
            let script = #"trap '' HUP INT USR1; exec "$@" grep -E '^Sig(Ign|Blk)' /proc/self/status"#
            let (ignored, blocked) = (1 << (SIGHUP - 1) | 1 << (SIGINT - 1) | 1 << (SIGUSR1 - 1), 0)
            let outcome = try await shell(script, nodes)
            // Signals from 32 on are the C library's own and the tests' surroundings'.
            let sets = outcome.output.split(separator: "\n").map { line in
                Int(line.split(separator: "\t").last ?? "", radix: 16).map { $0 & 0x7FFF_FFFF }
            }
            #expect(sets == [blocked, ignored], "\(outcome)")
        }
    }

    @Test func isNamedBySocketActivationInHoldfastsPlace() async throws {
        try await withLockNodes { _, nodes in
            let script = #"LISTEN_PIDFDID=5 LISTEN_FDS=1 LISTEN_PID=$$ exec "$@" "#
            let show = #"sh -c 'echo $(($$ - LISTEN_PID)) $LISTEN_FDS$LISTEN_PIDFDID'"#
            let named = try await shell(script + show, nodes)
            #expect(named.output == "0 1\n", "\(named)")
            let foreign = try await shell(#"LISTEN_PID=1 exec "$@" sh -c 'echo $LISTEN_PID'"#, nodes)
            #expect(foreign.output == "1\n", "\(foreign)")
        }
    }

    @Test func getsItsBytesUnchanged() async throws {
        try await withLockNodes { _, nodes in
            let script = #"V=$(printf 'v\351') exec "$@" sh -c 'printf %s "$V$1"' sh "$(printf 'caf\351')""#
            let outcome = try await shell(script, nodes)
            #expect(outcome.output == #"v\xe9caf\xe9"#, "\(outcome)")
            let missing = try await shell(#"exec "$@" "$(printf 'no\377thing')""#, nodes)
            #expect(missing.status == .exited(127) && missing.error.contains(#"no executable 'no\xffthing'"#))
        }
    }

    @Test func doesNotRunUnderANameThatIsNotUTF8() async throws {
        let script = #""$1" lock "$(printf '\377')" -- echo ran; "$1" enqueue q -- rm "$(printf '\376')""#
        let outcome = try await shell(script, [])
        #expect(outcome.status == .exited(2) && outcome.output == "")
        let complaints = outcome.error.split(separator: "\n")
        #expect(complaints.first == #"holdfast: '\xff' is not UTF-8: names and options must be UTF-8"#)
        #expect(
            complaints.last
                == #"holdfast: '\xfe' is not UTF-8: a job's command is stored as JSON, which holds only UTF-8"#)
    }
}
