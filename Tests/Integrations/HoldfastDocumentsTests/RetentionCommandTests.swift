import Foundation
import HoldfastAgents
import HoldfastProcess
import HoldfastRedis
import Testing

@Suite("Retention on the command line", .timeLimit(.minutes(2))) struct RetentionCommandTests {
    @Test func theRunComesBeforeItsFileAndTheFileBeforeTheWorker() async throws {
        try await Site.with { site in
            try site.agent("plain")
            try site.agent("brief", "retention: {age: 2d, runs: 2}")
            for id in ["b1", "b2"] { try await site.runs.start("brief", "go", id: id) }
            try await site.holdfast("agent run agents/brief.yml go --run-id own --detach --keep-for 3d")
            try await site.runs.start("plain", "go", id: "p")
            try await site.work(on: "b", "--keep-for 5d --concurrency 1")
            #expect(try await site.status("b1") == nil)
            for (run, days) in [("own", 3), ("b2", 2), ("p", 5)] { #expect(try await site.days(of: run) == days) }
        }
    }

    @Test func oldRunsAreExportedBeforeTheyGo() async throws {
        try await Site.with { site in
            try site.agent("clerk")
            try site.agent("other")
            var request = RunRequest(agent: "clerk", input: "two\nlines")
            let picture: [UInt8] = [0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A, 1, 2, 3]
            request.attachments = [try ModelAttachment(picture)]
            try await site.runs.start(request, id: "one")
            try await site.runs.start("other", "go", id: "two")
            // Its parent never ends, because no worker knows that agent.
            try await site.runs.start("unknown", "go", id: "parent")
            try await site.runs.start(RunRequest(agent: "clerk", input: "go", parent: "parent"), id: "child")
            try await site.work(on: "a")

            let exported = try await site.holdfast("agent export --agent clerk").output.split(separator: "\n")
            #expect(try Set(exported.map { try JSONValue(text: String($0))["run"] }) == ["one", "child"])
            #expect(try await site.holdfast("agent delete --older-than 1h").output == "deleted 0 runs\n")
            #expect(
                try await site.holdfast("agent delete --older-than 1ms --dry-run").output.hasPrefix("would delete 2"))
            #expect(try await !site.attempt("agent delete --older-than 1ms --export /dev/full").status.isSuccess)
            #expect(try await site.runs.list().count == 4)

            try site.write("a/runs.jsonl", "half a li")
            let done = try await site.holdfast("agent delete --older-than 1ms --agent clerk --export runs.jsonl")
            #expect(done.output == "exported and deleted 1 run; left 1 that may still be needed\n")
            #expect(try await Set(site.runs.list().map(\.id)) == ["two", "parent", "child"])
            let lines = try String(contentsOfFile: site.directory + "/a/runs.jsonl", encoding: .utf8).split(
                separator: "\n")
            let run = try JSONValue(text: String(try #require(lines.last)))
            #expect(lines.count == 2 && run["run"] == "one" && run["entries"]?.array?.last?["text"] == "Done.")
            #expect(run["attachments"]?.object?.values.first?.string == Data(picture).base64EncodedString())
        }
    }

    @Test func infoShowsWhatUsesTheMemory() async throws {
        try await Site.with { site in
            try site.agent("clerk")
            try await site.runs.start("clerk", String(repeating: "x", count: 300_000))
            #expect(try await site.holdfast("info").output.contains(/SHARE\njournals of runs +1 +\d+\.\d KiB +9\d%/))
            let fill = "for n = 1, 12000 do redis.call('SET', 'rq:hf:thread:' .. n, string.rep('x', 100)) end"
            _ = try await site.store.send(RedisCommand("EVAL", RedisArgument(fill), 0))
            for (option, keys) in [("", 11_500...12_500), ("--all-keys", 12_000...12_000)] {
                let memory = try JSONValue(text: try await site.holdfast("info --json \(option)").output)["memory"]
                #expect(memory?["isEstimated"] == .bool(option.isEmpty) && memory?["uses"]?[0]?["kind"] == "threads")
                #expect(keys.contains(Int(memory?["uses"]?[0]?["keys"]?.integer ?? 0)))
            }
        }
    }
}
