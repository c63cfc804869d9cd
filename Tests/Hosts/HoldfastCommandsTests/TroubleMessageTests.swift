import HoldfastCluster
import HoldfastProcess
import HoldfastRuntime
import TestTags
import Testing

@testable import HoldfastCommands

/// A command that cannot do its work names the true cause.
@Suite(.timeLimit(.minutes(2)), .lane(.slow)) struct TroubleMessageTests {
    /// Runs a script with both of its streams in one, and expects these texts in this order.
    private func expect(nodes: Int = 0, _ script: String, says texts: String...) async throws {
        try await withTemporaryCluster(nodes: nodes, stores: 1) { cluster in
            let start = "exec 2>&1; url='\(cluster.storeURLs[0])'; r() { redis-cli -u \"$url\" \"$@\" >/dev/null; }\n"
            let output = try await shell(start + script, cluster).output
            var rest = output[...]
            for text in texts {
                rest = rest[try #require(rest.firstRange(of: text), "\(text) is not in \(output)").upperBound...]
            }
        }
    }

    @Test func aBurstThatCanTakeNoJobFails() async throws {
        try await expect(
            """
            "$HF" enqueue q holdfast.echo 1; r config set maxmemory 1
            "$HF" pool q --workers 1 --burst --quiet; echo status $?
            """, says: "no job could be taken", "status 1")
    }

    @Test func missingRightsAreNamed() async throws {
        try await expect(
            """
            "$HF" cluster init --nodes "$url"; r acl setuser j on '>p' '~rq:*' resetchannels +@all
            user="redis://j:p@${url#*//}"; unset HOLDFAST_DIR
            "$HF" lock a --nodes "$user" -- true & "$HF" worker q --store "$user" --max-idle 1s >worker 2>&1; wait
            cat worker
            """, says: "NOPERM", "may not subscribe")
    }

    @Test func aWaitSaysWhatTheJobWaitsFor() async throws {
        try await expect(
            """
            "$HF" enqueue q f --id a; "$HF" enqueue q f --id b --depends-on - <<<a; "$HF" job delete a
            "$HF" enqueue q f --id c --at 2030-01-01T00:00:00.123Z; "$HF" job show c
            "$HF" job wait b; "$HF" job wait c 2>c & until test -s c; do sleep 0.05; done; kill $!; cat c
            """, says: "00:00:00.123Z", "a is gone without a success", "due at 2030-01-01")
    }

    @Test func aPickleIsNamed() async throws {
        try await expect(
            """
            "$HF" enqueue q holdfast.echo - --id a <<<1; "$HF" worker q --burst --quiet; "$HF" job wait a
            r xadd rq:results:a '*' type 1 return_value gARLAS4=; "$HF" job wait a
            """, says: "a\n1\n", "(a pickle")
    }

    @Test func scriptsOfWindowsAreExplained() async throws {
        try await expect(
            nodes: 1,
            #"""
            "$HF" cluster init; printf '#!/bin/sh\r\n' >a; printf '\xef\xbb\xbf#!/bin/sh\n' >b; chmod +x a b
            "$HF" lock x -- ./a; "$HF" worker q --burst --handler f=./b
            "$HF" pool q --deliver-webhooks --webhook-secret-file <(echo x)
            """#, says: "Unix line ends", "byte-order mark", "give a regular file")
    }

    @Test func limitsAreNamedBeforeAnythingChanges() async throws {
        try await expect(
            """
            deep() { printf '[%.0s' $(seq $1); printf ']%.0s' $(seq $1); }
            deep 513 >a; deep 511 >b; "$HF" enqueue q f @a
            "$HF" enqueue q f --id j; "$HF" worker q --burst --quiet --handler 'f=cat b'; "$HF" job wait j
            "$HF" documents add m $(seq 3000)
            r hset rq:hf:cron $(seq 20000); echo '@daily new q f' >cron; "$HF" cron load cron
            """, says: "more than 510", "more than 510", "name a folder", "would have 10001 entries")
    }

    @Test func aClusterSaysWhatItsOptionsMean() async throws {
        try await expect(
            """
            unset HOLDFAST_DIR; "$HF" cluster up --dir two --nodes 2
            "$HF" cluster init --dir two --maximum-ttl 300; "$HF" cluster down --dir two
            "$HF" cluster up --dir two --quiet; "$HF" verify --dir two --seconds 5 >out 2>&1 &
            until grep -q 'lock nodes' out; do sleep 0.05; done; kill $!; wait; cat out; "$HF" cluster down --dir two
            """, says: "an odd number is best", "--maximum-ttl has no effect", "2 lock nodes, ")
    }

    @Test func fileNamesThatAreNotUTF8AreNamed() async throws {
        try await expect(
            #"""
            mkdir f; echo a >f/$'M\xfcller'; echo b >f/$'M\xf6ller'; "$HF" documents add m f
            """#, says: "is not UTF-8", "is not UTF-8")
    }

    @Test func aCopyOfAClusterHasNoServers() async throws {
        try await expect(
            """
            mkdir copy; cp -a cluster.json store-1 copy; "$HF" enqueue q @a --dir copy; echo status $?
            """, says: "warning: @a stands in the place", "status 69")
    }

    @Test func aWorkerOfAnotherDatabaseIsLeftAlone() async throws {
        try await expect(
            """
            "$HF" worker q --name w --store "$url/1" >out & until grep -q started out; do sleep 0.05; done
            until redis-cli -u "$url" pubsub channels | grep -q w; do sleep 0.05; done
            "$HF" workers shutdown w; "$HF" workers shutdown w --store "$url/1"; wait
            """, says: "no worker named w", "told w")
    }

    @Test func reportsToStandardOutputKeepALog() async throws {
        try await expect(
            nodes: 1,
            """
            "$HF" cluster init --quiet; echo earlier >log
            "$HF" verify --seconds 5 --clients 2 --rate 5 --faults delay --force \\
                --junit /dev/stdout --history /dev/fd/1 >>log; cat log
            """, says: "earlier", "<testsuite", #""invoke""#)
    }

    @Test func aListThatEndsEarlySaysWhereToGoOn() async throws {
        try await expect(
            #""$HF" enqueue q f --id b; "$HF" job cancel gone b c; echo status $?"#, says: "no job gone",
            "Not tried: 2 jobs, from b on.", "status 1")
    }

    /// A new user of Redis 7 has no channels.
    @Test func aUserWithoutChannelsLosesOnlyNotifications() async throws {
        try await expect(
            nodes: 1,
            """
            r acl setuser app on '>s' '~*' resetchannels +@all; unset HOLDFAST_DIR
            export HOLDFAST_STORE="redis://app:s@${url#*//}"; export HOLDFAST_NODES="$HOLDFAST_STORE"
            "$HF" cluster init --quiet; echo '{"turns": [{"say": "Done."}]}' >pay
            for turn in 1 2; do "$HF" lock a --and b -- echo locked $turn; done
            "$HF" agent run --model scripted:pay --run-id r go; echo status $?; "$HF" agent watch r; echo status $?
            """, says: "locked 2", "status 0", "Run r: 1 turn", "status 0")
    }

    @Test func aNodeThatIsInTheWayIsNamed() async throws {
        try await expect(
            nodes: 3,
            """
            "$HF" cluster init --quiet; node=$(sed -n 's/^port //p' node-2/redis.conf)
            redis-cli -p "$node" config set maxmemory 1gb; redis-cli -p "$node" config set maxmemory-policy allkeys-lru
            "$HF" verify
            """, says: "such as: node-2 (127.0.0.1:", "allkeys-lru")
    }

    @Test func repeatedKeywordArgumentsAreNotDroppedSilently() async throws {
        try await expect(#""$HF" enqueue q f --kwargs '{"a":1}' --kwargs '{"b":2}'"#, says: "only the last --kwargs")
    }

    @Test func anAnswerThatWasNotWrittenIsWatchedWithOneConnection() async throws {
        try await expect(
            nodes: 1,
            """
            "$HF" cluster init --quiet; echo '{"turns": [{"say": "Done."}]}' >pay
            "$HF" agent run --model scripted:pay --run-id r go -q >/dev/full; echo status $?
            r config set maxclients 1
            "$HF" agent watch r; echo status $?
            """, says: "has completed, but the output cannot be written", "status 1", "Run r: 1 turn", "status 0")
    }

    @Test func aListOfNodesThatIsTooShortIsNamed() async throws {
        try await expect(
            nodes: 3,
            """
            "$HF" cluster init --quiet; one="redis://127.0.0.1:$(sed -n 's/^port //p' node-1/redis.conf)"
            "$HF" verify --nodes "$one"
            """, says: "the cluster has 3 nodes, but the list has 1")
    }

    @Test func aWaitNamesTheCauseOfAFailureThatIsNotKept() async throws {
        try await expect(
            """
            "$HF" enqueue nobody f --id late --in 1h; "$HF" job wait late --patience 3s
            "$HF" worker q --max-jobs 1 --allow-commands --quiet &
            "$HF" enqueue q --failure-ttl 0 --wait -- sh -c 'echo boom >&2; exit 3'; wait
            "$HF" enqueue q --id bad -- false; "$HF" worker q --burst --allow-commands --quiet
            "$HF" enqueue q f --depends-on bad --depends-on late --or-failed --wait --patience 3s
            """, says: "it is due at ", ", and no worker serves", " failed: ", "boom", "it depends on late")
    }

    @Test func aWaitNamesThePausedQueueOfADependency() async throws {
        try await expect(
            """
            "$HF" enqueue first f --id a; "$HF" queue pause first
            "$HF" enqueue second f --depends-on a --wait --patience 3s
            """, says: "it depends on a, and the queue first is paused")
    }

    @Test func aListHasEachJobOnce() async throws {
        try await expect(
            """
            "$HF" enqueue q f --id only >/dev/null; r zadd rq:finished:q 9999999999 only
            echo "lines: $("$HF" job list q q | grep -c only)"
            "$HF" job list --state stopped
            """, says: "lines: 1", "--state failed includes stopped jobs")
    }

    @Test func aMissingPasswordIsNotBlamedOnTheDatabase() async throws {
        try await expect(#"r config set requirepass p; "$HF" info --store "$url/1""#, says: "requires a password")
    }

    @Test func aPausedServerIsNotStartedAgain() async throws {
        try await expect(
            nodes: 1,
            """
            pid=$(redis-cli -u "$url" info server | tr -d '\\r' | sed -n 's/^process_id://p')
            kill -STOP $pid; "$HF" cluster status; kill -CONT $pid
            """, says: "is paused; continue paused ones with 'kill -CONT ")
    }

    @Test func theBenchmarkOfJobsDoesWithoutINFO() async throws {
        try await expect(
            """
            r acl setuser default -info
            "$HF" bench jobs --redis "$url?eviction=accept&replicas=0" --jobs 20; echo status $?
            r acl setuser default +info
            """, says: "drained per second", "needs INFO", "status 0")
    }

    @Test func anOutputThatFailsCostsNoOther() async throws {
        try await expect(
            nodes: 3,
            """
            "$HF" cluster init --quiet; "$HF" verify --seconds 5 --faults kill --html /dev/full --history h -q
            echo status $?; test -s h && echo kept
            """, says: "cannot write /dev/full", "status 2", "kept")
    }

    @Test func theDoctorFindsANodeThatRefusesWrites() async throws {
        try await expect(
            nodes: 1,
            """
            "$HF" cluster init --quiet
            redis-cli -p "$(sed -n 's/^port //p' node-1/redis.conf)" config set min-replicas-to-write 1
            "$HF" cluster doctor; echo status $?
            """, says: "refuses writes (", "NOREPLICAS", "min-replicas-to-write 0", "status 1")
    }

    @Test func aReplicaIsNoLockNode() async throws {
        try await expect(
            nodes: 1,
            """
            node=$(sed -n 's/^port //p' node-1/redis.conf); r replicaof 127.0.0.1 "$node"
            "$HF" cluster init --nodes "redis://127.0.0.1:$node,$url"
            echo "record: $(redis-cli -p "$node" exists holdfast:node)"
            r config set replica-serve-stale-data no; r replicaof 127.0.0.1 "${url##*:}"
            "$HF" cluster doctor --nodes "$url"; r replicaof no one
            """, says: "is a replica: every node", "record: 0", "MASTERDOWN", "Wait, and look again")
    }

    @Test func aJobOfPythonIsOnlyAskedToStop() async throws {
        try await expect(
            """
            "$HF" enqueue q f --id a; r del rq:queue:q; r hset rq:job:a status started worker_name py
            r zadd rq:wip:q 9999999999 a:1; r zadd rq:executions:a 9999999999 1
            "$HF" job stop a; echo status $?
            redis-cli -u "$url" subscribe rq:pubsub:py >heard & until [ -s heard ]; do sleep 0.05; done
            "$HF" job stop a; kill $!
            """, says: "its worker py has died", "status 1", "a asked to stop")
    }

    @Test func requeueNamesTheJobsThatItLeaves() async throws {
        try await expect(
            """
            for id in a b; do
              "$HF" enqueue q --id $id --unique k -- false; "$HF" worker q --burst --allow-commands --quiet
            done
            "$HF" failed requeue q --all; "$HF" enqueue q --id c -- false
            "$HF" worker q --burst --allow-commands --quiet; "$HF" failed requeue q a b c
            """, says: "1 requeued, 1 not, because a job with the same unique key", "Not tried: 1 job, from c on")
    }

    @Test func aWaitLooksForObstaclesAtItsEnd() async throws {
        try await expect(
            """
            "$HF" enqueue q f --id a; "$HF" job wait a --patience 4s 2>said & until [ -s said ]; do sleep 0.05; done
            kill -STOP $!; "$HF" job cancel a; kill -CONT $!; wait $!; echo status $?; cat said
            """, says: "status 1", "was canceled")
    }

    @Test func cronFollowsTheZonesOfTheMachine() async throws {
        try await expect(
            """
            mkdir -p zones/Europe; export TZDIR=$PWD/zones
            python3 -c 'import struct, sys
            sys.stdout.buffer.write(2 * struct.pack(">5s31xIIi3x", b"TZif2", 1, 1, 25200) + b"\\n<+07>-7\\n")
            ' >zones/Europe/Vienna
            "$HF" cron set c '0 9 * * *' q f --zone Europe/Vienna; "$HF" cron list --json
            """, says: "T02:00:00")
    }

    @Test func aListForProgramsSaysThatItIsCut() async throws {
        try await expect(
            """
            "$HF" enqueue q f; "$HF" enqueue q f; "$HF" job list --json --limit 1 2>&1 >/dev/null
            """, says: "there are more")
    }

    @Test func aVerificationNeedsAStoreThatTakesWrites() async throws {
        try await expect(
            nodes: 1,
            """
            "$HF" cluster init --quiet; r config set min-replicas-to-write 1
            "$HF" verify --store "$url"; echo status $?
            """, says: "it refuses writes (NOREPLICAS", "status 2")
    }

    @Test func theJobOfAWorkerOfRQ2IsGivenBack() async throws {
        try await expect(
            """
            "$HF" enqueue q f --id a; r del rq:queue:q; r hset rq:job:a status started worker_name py
            r zadd rq:wip:q 9999999999 a:1; r zadd rq:executions:a 9999999999 1
            r hset rq:worker:py current_job a state busy queues q; r sadd rq:workers rq:worker:py
            "$HF" info --json | tr -d ' '; "$HF" workers forget py --alive
            """, says: #""running":1"#, "1 job")
    }

    @Test func aVeryLongRetentionIsNotTheUsualOne() async throws {
        try await expect(
            """
            "$HF" enqueue q holdfast.echo 1 --id a; r hset rq:job:a result_ttl 99999999999; "$HF" worker q --burst -q
            echo "kept: $(redis-cli -u "$url" ttl rq:job:a)"
            """, says: "kept: 99999999")
    }

    @Test func theDoctorNamesTheRightThatIsMissing() async throws {
        try await expect(
            """
            "$HF" cluster init --nodes "$url" --quiet
            for right in scan evalsha script; do
              r acl setuser default +@all -$right; "$HF" cluster doctor --nodes "$url"; echo "without $right"
            done
            """, says: "could not be counted", "without scan", "refuses scripts", "without evalsha", "refuses scripts",
            "without script")
    }

    @Test func theDoctorDeclaresNoDataLostThatItCouldNotRead() async throws {
        try await expect(
            """
            "$HF" cluster doctor --nodes "$url,unix://$PWD/a.sock,unix://$PWD/b.sock"
            """, says: "the nodes that could be read are blank")
    }

    @Test func aJobThatWaitsAgainIsNotListedAsFailed() async throws {
        try await expect(
            """
            "$HF" enqueue q f --id a; r zadd rq:failed:q 9999999999 a
            "$HF" job list --state failed; "$HF" failed list q
            "$HF" enqueue q f --id real; r hset rq:job:real status failed; r zadd rq:failed:q 9999999998 real
            echo one:; "$HF" failed list q --limit 1; r hset rq:job:a status finished; "$HF" failed requeue q --all
            echo "left: $(redis-cli -u "$url" zcard rq:failed:q)"
            """, says: "no such jobs", "no failed jobs", "one:", "real", "1 requeued", "left: 0")
    }

    /// The end of its last run has overwritten the status.
    @Test func aJobThatHasScheduledItselfAgainIsListed() async throws {
        try await expect(
            """
            "$HF" enqueue q f --id poll --at 2099-01-01T00:00Z >/dev/null; r hset rq:job:poll status finished
            "$HF" job list --state scheduled; "$HF" job show poll
            """, says: "poll", "2099", "2099")
    }

    @Test func aJobWithoutAnEndIsNotOld() async throws {
        try await expect(
            """
            "$HF" enqueue q f --id a; r del rq:queue:q; r hset rq:job:a status stopped; r zadd rq:failed:q 9999999999 a
            "$HF" job list --older-than 7d
            """, says: "no such jobs")
    }

    @Test func aFailedJobWithAnOldStatusIsListedWithoutWritesAndRequeued() async throws {
        try await expect(
            """
            "$HF" enqueue q --id old -- false; "$HF" worker q --burst --allow-commands --quiet
            r hset rq:job:old status queued; r config set min-replicas-to-write 1
            echo lists:; "$HF" failed list q; "$HF" job list
            r config set min-replicas-to-write 0; "$HF" failed requeue q old
            """, says: "lists:", "old  failed", "old  q", "1 requeued")
    }
}
