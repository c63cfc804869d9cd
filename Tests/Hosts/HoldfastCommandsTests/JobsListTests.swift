import Foundation
import HoldfastCluster
import HoldfastProcess
import TestWorld
import Testing

@testable import HoldfastCommands

/// What the commands tell of jobs that do not run, and where they find them.
@Suite("Listing jobs", .timeLimit(.minutes(2))) struct JobsListTests {
    @Test func scheduledJobsShowWhenTheyAreDue() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let store = ["--store", cluster.storeURLs[0]]
            _ = try await holdfast(["enqueue", "my queue", "f", "--id", "a", "--at", "2099-07-08T09:10:11Z"] + store)
            _ = try await holdfast(["enqueue", "app:emails", "f", "--id", "b"] + store)
            for arguments in [["job", "show", "a"], ["job", "show", "a", "--json"], ["job", "list"]] {
                #expect(try await holdfast(arguments + store).output.contains("2099-07-08T09:10:11"), "\(arguments)")
            }
            let waiting = try await holdfast(["job", "list", "--state", "queued", "--json"] + store)
            #expect(waiting.output.contains(#""id" : "b""#) && !waiting.output.contains(#""id" : "a""#), "\(waiting)")
            let old = try await holdfast(["job", "list", "app:emails", "--older-than", "1h"] + store)
            #expect(old.status == .exited(0) && old.output == "no such jobs", "\(old)")
            #expect(try await holdfast(["queue", "list"] + store).output == "app:emails\nmy queue")
        }
    }

    @Test func waitingForACanceledJobEndsAtOnce() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let store = ["--store", cluster.storeURLs[0]]
            _ = try await holdfast(["enqueue", "q", "f", "--id", "a"] + store)
            _ = try await holdfast(["enqueue", "q", "f", "--id", "b", "--depends-on", "a"] + store)
            _ = try await holdfast(["job", "cancel", "a"] + store)
            for id in ["a", "b"] {
                let waited = try await holdfast(["job", "wait", id, "--patience", "1h"] + store)
                #expect(waited.status == .exited(1) && waited.error.contains("canceled"), "\(waited)")
            }
            let paused = try await holdfast(["queue", "pause", "--all"] + store)
            #expect(paused.output.contains("queue resume --all"), "\(paused)")
        }
    }

    @Test func keysHaveThePrefixOfRQsVariable() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            func run(_ arguments: String..., prefix: String = "app/rq") async throws -> Invocation {
                try await Invocation.run(
                    arguments + ["--store", cluster.storeURLs[0]], variables: ["RQ_KEY_PREFIX": prefix])
            }
            _ = try await run("enqueue", "q", "holdfast.echo", #""a""#, "--id", "a")
            _ = try await run("worker", "q", "--burst", "--quiet")
            #expect(try await run("job", "wait", "a").output.contains(#""a""#))
            #expect(try await run("queue", "list", prefix: "rq").output == "")
            let wrong = try await run("queue", "list", prefix: "a b")
            #expect(wrong.status == .exited(2) && wrong.error.contains("is not a key prefix"), "\(wrong)")
        }
    }

    @Test func agentsAndTheirWorkersHaveThatPrefixToo() async throws {
        try await withTemporaryCluster(nodes: 3) { cluster in
            func run(_ arguments: String..., prefix: String = "app") async throws -> Invocation {
                try await Invocation.run(
                    arguments + ["--dir", cluster.directory], variables: ["RQ_KEY_PREFIX": prefix])
            }
            _ = try await run("cluster", "init")
            let script = cluster.directory + "/script.json"
            try #"{"turns": [{"say": "done"}]}"#.write(toFile: script, atomically: true, encoding: .utf8)
            let started = try await run(
                "agent", "run", "--model", "scripted:\(script)", "--run-id", "r1", "--detach", "go")
            #expect(started.status == .exited(0), "\(started)")
            let worker = try await run("worker", "agents", "--agents", "--burst", "--quiet")
            #expect(worker.status == .exited(0), "\(worker)")
            let shown = try await run("agent", "show", "r1")
            #expect(shown.output.contains("done"), "\(shown)")
            #expect(try await run("agent", "show", "r1", prefix: "rq").status != .exited(0))
        }
    }
}
