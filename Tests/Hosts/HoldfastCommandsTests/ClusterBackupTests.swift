import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastResources
import RedisFixture
import TestTags
import TestWorld
import Testing

/// Moves an installation with the commands of docs/operate/backup-and-restore.md and docs/operate/redis-cluster.md.
@Suite(.lane(.heavy), .serialized, .timeLimit(.minutes(4))) struct ClusterBackupTests {
    private func manage(_ arguments: String...) async throws {
        let done = try await Invocation.run(["--cluster"] + arguments, program: "redis-cli")
        try #require(done.status == .exited(0), "\(done.output)\(done.error)")
    }

    @Test func aBackupOfThreeShardsGoesOnWithTwo() async throws {
        let effects = Log<String>()
        try await withTemporaryDirectory { backup in
            try await ShardedInstallation.with(shards: 3) { old in
                try await old.fill(effects: effects)
                for index in 0..<6 {
                    _ = try await RedisResource(old.name("a value", in: index), on: old.client)
                        .raise(to: FencingToken(rawValue: 5))
                }
                try await manage("backup", "127.0.0.1:\(old.cluster.stores[0].port)", backup)
            }
            try await ShardedInstallation.with(shards: 2) { new in
                for file in try FileManager.default.contentsOfDirectory(atPath: backup) where file.hasSuffix(".rdb") {
                    try await RedisServer.with(["--dir", backup, "--dbfilename", file]) { loaded in
                        try await manage(
                            "import", "127.0.0.1:\(new.cluster.stores[0].port)", "--cluster-from",
                            "127.0.0.1:\(loaded.port)", "--cluster-copy", "--cluster-replace")
                    }
                }
                try await check(new, effects)
            }
        }
    }

    private func check(_ store: ShardedInstallation, _ effects: Log<String>) async throws {
        let queues = (0..<6).map { store.name("queue", in: $0) }.joined(separator: " ")
        #expect(try await store.holdfast("worker --burst \(queues)").status == .exited(0))
        #expect(try await CronTable(client: store.client).entries().count == 6)
        let jobs = JobAdministration(store.client)
        for index in 0..<6 {
            #expect(try await jobs.details(of: JobID(store.name("job", in: index))).job.status == .finished)
            #expect(try await jobs.details(of: JobID(store.name("failed", in: index))).expiresIn != nil)
            let error = await #expect(throws: ResourceError.self) {
                try await RedisResource(store.name("a value", in: index), on: store.client)
                    .raise(to: FencingToken(rawValue: 4))
            }
            if case .stale? = error {} else { Issue.record("the fence of partition \(index) is gone") }
        }
        try await store.work(effects: effects) {
            for open in try await store.runs.approvals() {
                try await store.runs.decide(open.id, RunDecision(.approve(arguments: nil), by: "ann"))
                #expect(try await store.runs.wait(for: open.run, patience: .seconds(60)).status == .completed)
            }
        }
        let once = ["book", "pay"].flatMap { tool in (0..<6).map { "\(tool) \(store.name("run", in: $0))" } }
        #expect(effects.all.sorted() == once)
    }

    @Test func aMigrationReadsTheClustersPasswordFromAFile() async throws {
        try await ShardedInstallation.with(shards: 1) { target in
            let file = target.cluster.directory + "/password"
            try "sesame\n".write(toFile: file, atomically: true, encoding: .utf8)
            try await target.client.send(RedisCommand("CONFIG", "SET", "requirepass", "sesame"))
            try await RedisServer.with { source in
                let old = ["--store", "redis://127.0.0.1:\(source.port)"]
                _ = try await holdfast(["enqueue", "mail", "holdfast.echo", "--store", old[1] + "?crash=accept"])
                let done = try await holdfast(
                    ["cluster", "migrate", "--to", target.url, "--to-password-file", file] + old)
                #expect(done.status == .exited(0), "\(done.error)")
                #expect(try await target.holdfast("queue list --store-password-file \(file)").output.contains("mail"))
            }
        }
    }
}
