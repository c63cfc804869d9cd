import Foundation
import HoldfastCluster
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import TestWorld
import Testing

@Suite("The bench command with passwords", .serialized, .timeLimit(.minutes(2))) struct BenchPasswordTests {
    @Test(arguments: ["nodes", "store"])
    func aFileOrACommandSuppliesThePassword(_ servers: String) async throws {
        try await withTemporaryCluster(nodes: 1) { cluster in
            _ = try await LockCluster.initialize(LockClusterConfiguration(urls: cluster.nodeURLs))
            for url in cluster.nodeURLs + cluster.storeURLs {
                let client = RedisClient(try RedisConfiguration(url: url))
                try await client.send(RedisCommand("CONFIG", "SET", "requirepass", "sesame"))
                await client.close()
            }
            let bench =
                servers == "store"
                ? ["bench", "jobs", "--redis", cluster.storeURLs[0], "--jobs", "10", "--concurrency", "1"]
                : ["bench", "locks", "--nodes", cluster.nodeURLs[0], "--seconds", "0.1", "--processes", "2"]
            try await withTemporaryDirectory { directory in
                let (file, page) = (directory + "/password", directory + "/page.html")
                try "sesame\n".write(toFile: file, atomically: true, encoding: .utf8)
                let byFile = try await Invocation.run(
                    bench + ["--delay", "1ms"], variables: ["HOLDFAST_\(servers.uppercased())_PASSWORD_FILE": file])
                #expect(byFile.status == .exited(0), "\(byFile)")

                let byCommand = try await Invocation.run(
                    bench + ["--\(servers)-password-command", "echo sesame", "--rounds", "2", "--html", page])
                #expect(byCommand.status == .exited(0), "\(byCommand)")
                #expect(try !String(contentsOfFile: page, encoding: .utf8).contains("sesame"))
            }
        }
    }

    @Test(arguments: [["locks", "--seconds", "0.1"], ["jobs", "--jobs", "10"]])
    func serversThatItStartsGetNoPassword(_ arguments: [String]) async throws {
        let outcome = try await Invocation.run(
            ["bench"] + arguments + ["--nodes-password-command", "false", "--store-password-command", "false"],
            variables: ["HOLDFAST_NODES": "", "HOLDFAST_DIR": ""])
        #expect(outcome.status == .exited(0), "\(outcome)")
    }
}
