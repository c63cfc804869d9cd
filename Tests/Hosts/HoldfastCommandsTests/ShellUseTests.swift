import ArgumentParser
import Foundation
import HoldfastCluster
import HoldfastConnection
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastCommands

/// The commands in pipes and scripts, with the names that people choose.
@Suite(.timeLimit(.minutes(2))) struct ShellUseTests {
    @Test func aReaderThatLeavesChangesNeitherTheWorkNorTheStatus() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                exec 3> >(true); wait $!
                "$HF" enqueue q f --id a >&3; "$HF" enqueue q f --id b >&3
                "$HF" job cancel a b missing >&3; echo $?
                "$HF" job list --state queued
                "$HF" info --watch >&3; echo $?
                """, cluster)
            #expect(outcome.output == "1\nno such jobs\n0\n", "\(outcome)")
        }
    }

    @Test func negativeNumbersArriveAsTheyWereTyped() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                "$HF" enqueue q --id a -- printf '<%s>' -9; "$HF" enqueue other f -33.9 -70.6 --id b
                "$HF" worker q --burst --allow-commands --quiet; "$HF" job wait a; "$HF" job show b
                """, cluster)
            #expect(outcome.output.contains("<-9>") && outcome.output.contains("-70.6"), "\(outcome)")
        }
    }

    @Test func aLongFailureShowsItsEndAndIsRequeuedOnlyWithGoodIDs() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                "$HF" enqueue q --id a -- sh -c 'seq 1000 >&2; echo Key""Error >&2; exit 1'
                "$HF" worker q --burst --allow-commands --quiet; "$HF" failed requeue q a missing; "$HF" job show a
                """, cluster)
            #expect(outcome.output.contains("KeyError") && outcome.output.contains(/status +failed/), "\(outcome)")
        }
    }

    @Test func aResultCannotSteerATerminal() async throws {
        try await withTemporaryCluster(nodes: 1, stores: 1) { cluster in
            let outcome = try await shell(
                #"""
                "$HF" cluster init --quiet; echo '{"turns": [{"say": "a\u001b[2J"}]}' > model
                script -qec 'echo Hello. | "$HF" agent run --model scripted:model --run-id r --quiet -' /dev/null
                "$HF" agent show r
                """#, cluster)
            #expect(outcome.output.hasPrefix("a\\u{1b}[2J\r\nHello.\n"), "\(outcome)")
        }
    }

    @Test func messagesKeepNamesAndHidePasswords() throws {
        let errors: [any Error] = [
            LockError.held(name: "drain node 2", retryAfter: nil, nodes: []),
            LockError.unavailable(name: "drain node 2", nodes: []), JobsError(.noSuchJob, "no job drain node 2"),
        ]
        for error in errors { #expect(Ending.of(error).complaint?.contains("drain node 2") == true) }
        #expect("\(ClusterError.noCluster(path: "/a b"))".contains("--dir '/a b'"))
        #expect(Table.Cell("a\nb\tc").text == "a b c")
        let options = try ConnectionOptions.parse(["--nodes", "redis://:secret@a,"])
        #expect { try options.nodeURLs() } throws: { !"\($0)".contains("secret") }
    }

    @Test func anAgentFileIsNotTakenForTheTask() {
        #expect(throws: (any Error).self) { try AgentRun.parse(["clerk.yml", "--model", "openai:m"]) }
        #expect(throws: Never.self) { try AgentRun.parse(["Pay 1/2.", "--model", "openai:m"]) }
    }

    @Test(arguments: [[""], ["new/"], ["/dev/null/a"], ["a.xml", "./a.xml"], [String(repeating: "a", count: 300)]])
    func outputsThatCannotBeKeptAreRefusedFirst(_ paths: [String]) {
        #expect(throws: CommandFailure.self) { try OutputFile.check(paths) }
    }

    @Test func linksAreFollowedWithinTheirFolder() async throws {
        try await withTemporaryDirectory { directory in
            // As Kubernetes mounts files, with a cycle, a way out and broken links.
            let script = """
                mkdir -p real/..data; touch real/..data/a real/b secret; ln -s real docs; cd real
                ln -s ..data/a a; ln -s b again; ln -s . cycle; ln -s ../secret out
                ln -s loop loop; ln -s gone broken
                """
            _ = try await Invocation.run(["-c", script], in: directory, program: "sh")
            let found = try FoundFiles([directory + "/docs"], besides: directory + "/library")
            #expect(found.files.sorted() == ["a", "b"].map { "\(directory)/docs/\($0)" })
            #expect(found.foreignLinks == [directory + "/docs/out"])
        }
    }

    @Test func aBurstRunsTheJobsThatAreDue() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                "$HF" enqueue q holdfast.echo 7 --id a --in 100ms; sleep 1.2
                "$HF" worker q --burst --quiet; "$HF" job wait a --patience 0
                """, cluster)
            #expect(outcome.output == "a\n7\n", "\(outcome)")
        }
    }

    @Test func nodesInAnotherOrderAreNotInitialised() async throws {
        try await withLockNodes { cluster, _ in
            let outcome = try await holdfast([
                "cluster", "init", "--nodes", cluster.nodeURLs.reversed().joined(separator: ","),
            ])
            #expect(outcome.error.contains("is node-3 of the cluster, but listed as node-1"), "\(outcome)")
        }
    }

    @Test func nothingIsRequeuedIfOneJobHasNotFailed() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                "$HF" enqueue q holdfast.echo --id a --at-front -3; "$HF" enqueue q no.such --id b
                "$HF" worker q --burst --quiet; "$HF" job wait a --patience 0
                "$HF" failed requeue q b a || "$HF" failed requeue q b --quiet
                """, cluster)
            #expect(outcome.status == .exited(0) && outcome.output == "a\nb\n-3\n", "\(outcome)")
        }
    }

    @Test func jobsThatWaitForALimitAreListed() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                for name in a b c; do "$HF" enqueue q$name f --id $name --limit api --limit-concurrency 1; done >&2
                { "$HF" job list; "$HF" job list qc --state rate_limited; } | awk '!/^JOB/ { print $1, $2, $3 }'
                """, cluster)
            #expect(outcome.output == "a qa queued\nb qb rate_limited\nc qc rate_limited\nc qc rate_limited\n")
        }
    }

    @Test func commandsThatChangeSomethingAnswerInJSON() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                for words in 'queue pause q' 'queue resume q' 'queue resume q' 'agent new a'; do
                    "$HF" $words --json
                done | tr -d ' \\n'
                """, cluster)
            #expect(outcome.output == #"{"paused":true}{"resumed":true}{"resumed":false}{"file":"a.yml"}"#)
        }
    }

    @Test func aRepetitionHasItsOwnKeyAndARetryDoesNot() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                "$HF" enqueue q --id a --repeat 2 --retries 1 -- \\
                    sh -c 'echo $HOLDFAST_JOB_IDEMPOTENCY_KEY >> keys; test $HOLDFAST_JOB_ATTEMPT != 2' >&2
                "$HF" worker q --max-jobs 4 --allow-commands --quiet >&2; cat keys
                """, cluster)
            #expect(outcome.output == "a:run\na.1:run\na.1:run\na.2:run\n", "\(outcome)")
        }
    }

    /// The users are made by the commands in the manual.
    @Test func theDocumentedRightsAreEnough() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                set -e; url='\(cluster.storeURLs[0])'; cd '\(Verified.repository)/docs'; unset HOLDFAST_DIR
                redis-cli() { command redis-cli -u "$url" "$@"; }
                pages='reference/servers.md operate/lock-nodes.md'
                eval "$(sed -n '/^redis-cli ACL SETUSER/,/^```/{/^```/!p}' $pages)"
                export HOLDFAST_STORE="redis://jobs:PASSWORD@${url#*//}"
                export HOLDFAST_NODES="redis://locks:PASSWORD@${url#*//}"
                "$HF" cluster init --maximum-ttl 2 >&2; "$HF" lock a --ttl 2s -- echo locked
                "$HF" enqueue q holdfast.echo 7 --id a; "$HF" worker q --burst --quiet; "$HF" job wait a; "$HF" info >&2
                echo '{"turns": [{"calls": [{"tool": "accounts"}]}, {"say": "Done."}]}' >'\(cluster.directory)/script'
                "$HF" agent run --model 'scripted:\(cluster.directory)/script' go >&2
                redis-cli acl log | grep -A1 -x object | grep : || true
                """, cluster)
            #expect(outcome.output == "OK\nOK\nlocked\na\n7\n" && outcome.status == .exited(0), "\(outcome)")
        }
    }

    @Test(arguments: [
        "lock b rsync -avh a b", "lock b --wait 1s df -h", "lock --shared b git --version", "verify -html x",
        "enqueue q --wait df -h",
    ])
    func aMisplacedWordIsNotTakenForAWishForHelp(_ line: String) throws {
        #expect(throws: CommandFailure.self) { try GivenArguments.prepared(line.components(separatedBy: " ")) }
        let help = ["lock", "b", "--wait", "1s", "-h"]
        #expect(try GivenArguments.prepared(help) == help)
    }

    @Test func theFirstSignalEndsACommandThatReadsItsInput() async throws {
        var command = try await Running(["cron", "load", "-"])
        defer { command.child.signal(.kill) }
        // More than a pipe holds, so the command has begun to read.
        try await command.input.write([UInt8](repeating: 10, count: 1 << 21))
        command.child.signal(.interrupt)
        #expect(try await command.end().status == .exited(130))
    }

    @Test func aResultIsKeptLongEnoughForItsWaiter() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let outcome = try await shell(
                """
                "$HF" worker q --max-jobs 1 --quiet & "$HF" enqueue q holdfast.echo 7 --wait --result-ttl 0; wait
                """, cluster)
            #expect(outcome.output == "7\n", "\(outcome)")
        }
    }

    /// The lines of these jobs are several times as long as a pipe.
    @Test func aReaderThatPausesHoldsNoWorkerUp() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let client = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
            let jobs = try (0..<1500).map { NewJob(try JobPayload(function: "holdfast.echo", arguments: [$0])) }
            let last = try await Queue("q", client: client).enqueue(jobs)[1499]
            await client.close()
            let outcome = try await shell(
                """
                "$HF" worker q --burst --json | { "$HF" job wait \(last) --quiet </dev/null; grep -c '"finished"'; }
                """, cluster)
            #expect(outcome.output == "1499\n1501\n", "\(outcome)")
        }
    }
}
