import Foundation
import HoldfastAgents
import HoldfastProcess
import HoldfastRaces
import LocalHTTPServer
import TestTags
import TestWorld
import Testing

@testable import HoldfastCrashTesting

/// `holdfast verify agent`, as its user runs it.
@Suite("The command of crash tests", .serialized, .timeLimit(.minutes(10)), .lane(.heavy)) struct SlowCommandTests {
    private static let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        .appending(path: "holdfast").path

    private func verify(_ arguments: String..., in folder: String, variables: [String: String] = [:]) async throws
        -> (status: HoldfastProcess.ExitStatus, output: String, error: String)
    {
        try await Payer.run([Self.program, "verify", "agent"] + arguments, in: folder, variables: variables)
    }

    private func write(_ text: String, to path: String) throws {
        try text.write(toFile: path, atomically: false, encoding: .utf8)
    }

    @Test func theFirstFileFindsALoopWithoutAJournal() async throws {
        try await withTemporaryDirectory { folder in
            #expect(try await verify("--new", in: folder).status == .exited(0))
            #expect(try await verify("--new", in: folder).error.contains("exists already"))
            let first = try String(contentsOfFile: folder + "/crash.yml", encoding: .utf8)
            let program = "exec \(try await Payer.program()) start {dir} no-journal"
            try write(first.replacing(/python app.py (start|resume) .*/, with: program), to: folder + "/crash.yml")
            try write(Payer.script([Payer.transfer("<b>&", 5)]).json, to: folder + "/plan.json")

            let test = try await verify(
                "--only", "kill-after", "--seed", "7", "--html", "p", "--junit", "j", in: folder)
            let repetition = "holdfast verify agent crash.yml --seed 7 --only kill-after@effect-1"
            #expect(test.status == .exited(1), "\(test)")
            #expect(test.output.contains(repetition) && test.output.contains("17 of 20 runs were left out"))
            #expect(test.output.hasSuffix("2 of 4 runs went wrong.\n"))
            for name in ["p", "j"] {
                let text = try String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
                #expect(text.contains(repetition) && text.contains("&lt;b&gt;&amp;") && !text.contains("<b>&"))
            }
            let count = "import xml.etree.ElementTree as e; print(len(e.parse('j').findall('.//failure')))"
            #expect(try await Payer.run(["python3", "-c", count], in: folder).output == "2\n")

            let again = try await verify("--seed", "7", "--only", "kill-after@model-2", "--json", in: folder)
            let report = try JSONValue(text: again.output)
            #expect(report["verdict"] == "invalid" && report["runs"]?[1]?["outcome"] == "twice")

            #expect(try await verify("--only", "explode", in: folder).error.contains("Its faults are kill-before"))
            #expect(try await verify("--seconds", "9", in: folder).status == .exited(2))
        }
    }

    @Test func theFirstRaceFindsALostUpdate() async throws {
        try await withTemporaryDirectory { folder in
            #expect(try await verify("race.yml", "--new", "--race", in: folder).status == .exited(0))
            let first = try String(contentsOfFile: folder + "/race.yml", encoding: .utf8)
            let program = "exec \(try await Payer.program("clerk.py")) start {run} {dir} {task} none"
            let race = first.replacing(/python app.py .*/, with: program).replacing(
                "30 cents", with: "<b>$(exit) {run}")
            try write(race, to: folder + "/race.yml")

            let test = try await verify("race.yml", "--only", "ab", "--html", "p", "--junit", "j", in: folder)
            #expect(test.status == .exited(1) && test.output.hasSuffix("1 of 3 runs went wrong.\n"), "\(test)")
            let page = try String(contentsOfFile: folder + "/p", encoding: .utf8)
            #expect(page.contains("Add &lt;b&gt;$(exit) {run} to"))
            for text in [test.output, page, try String(contentsOfFile: folder + "/j", encoding: .utf8)] {
                #expect(text.contains("from its stale read") && text.contains("race.yml --seed 1 --only ab"))
            }
            #expect(try await verify("race.yml", "--only", "kill-after", in: folder).error.contains("such as aab"))
        }
    }

    /// Makes one interleaving of two tasks with an agent file of Benchmarks/other-agents.
    private func race(_ agent: String, _ only: String, lastCalls: String = "") async throws -> RunResult {
        try await withTemporaryDirectory { folder in
            let head = """
                agent: \(Payer.root)/Benchmarks/other-agents/clerk-\(agent).yml
                data: {ann: {cents: 100}}
                reads: [{tool: get_account, record: "{name}"}]
                effects: [{tool: set_balance, record: "{name}"}]
                """
            let tasks = try #require(CrashFile.raceExample.firstMatch(of: /(?s)\nrace:.*/))
            try write(head + tasks.output + lastCalls, to: folder + "/race.yml")
            let test = try await verify("race.yml", "--only", only, "--json", in: folder)
            let run = try #require(try JSONValue(text: test.output)["runs"]?[2], "\(test)")
            return try JSONDecoder().decode(RunResult.self, from: Data(run.text.utf8))
        }
    }

    @Test func anAgentFileThatDeclaresNothingLosesAnUpdate() async throws {
        let run = try await race("plain", "ab")
        #expect(run.outcome == .race && run.data == ["ann": ["cents": 130]], "\(run)")
    }

    /// The write of a is refused. While a has its turn and reads again, the second write of b must wait.
    @Test func anAgentFileWithReadsAndWritesLosesNone() async throws {
        let run = try await race(
            "protected", "abbbbbab",
            lastCalls: """
                      - {read: get_account, with: {name: ann}}
                      - {write: set_balance, with: {name: ann, cents: "{cents} + 1"}}
                """)
        #expect(run.outcome == .right && run.data == ["ann": ["cents": 181]], "\(run)")
        #expect(run.steps?.contains(RaceStep(task: .b, kind: .waits)) == true, "\(run)")
    }

    @Test func aScriptIsRecordedWithoutTheKey() async throws {
        try await withTemporaryDirectory { folder in
            let yaml = try await Payer.yaml().replacing(
                "start: exec", with: "start: test $OPENAI_API_KEY = sk-real && exec")
            try write(yaml, to: folder + "/crash.yml")
            let recording = try await LocalHTTPServer.run { request, responder in
                let call = ModelReply.Call(id: "a", tool: "transfer", arguments: #"{"to": "ann", "amount": 5}"#)
                let isFirst = try JSONValue(bytes: request.body)["messages"]?.array?.count == 1
                let reply = isFirst ? ModelReply(id: "1", calls: [call]) : ModelReply(id: "2", text: "Paid.")
                let status = request.path == "/v1/chat/completions" ? 200 : 404
                try await responder.answer(status, [], reply.chatCompletion(model: "m").text)
            } _: { server in
                try await verify("--record", server.url + "/v1", in: folder, variables: ["OPENAI_API_KEY": "sk-real"])
            }
            #expect(recording.status == .exited(0), "\(recording)")
            #expect(
                try ScriptedModel(path: folder + "/plan.json")
                    == Payer.script([.init("transfer", ["to": "ann", "amount": 5])]))
            #expect(
                try await verify("--record", "http://127.0.0.1:9", in: folder).error.contains("has a script already"))
            // A test gives the program no real key.
            let test = try await verify(in: folder, variables: ["OPENAI_API_KEY": "sk-real"])
            #expect(test.status == .exited(2) && test.output.contains("never asked the stand-in model"))
        }
    }

    @Test func anAgentFileNeedsNoCrashFileAndReachesNothingReal() async throws {
        try await withTemporaryDirectory { folder in
            let seen = Log<String>()
            let test = try await LocalHTTPServer.run { request, responder in
                seen.add(request.path)
                try await responder.answer(200, [], "{}")
            } _: { server in
                let agent = """
                    name: clerk
                    model: anthropic:any
                    fallback: [{name: other, base_url: "\(server.url)", api_key_env: UNSET_KEY}]
                    context: [customer]
                    secrets: [token]
                    tools:
                      - name: refund
                        description: Refunds.
                        http: POST \(server.url)/orders/{order}/refund
                        headers: {Authorization: "Bearer {context.token}", Shop: "${UNSET_SHOP}"}
                        idempotency_key: {header: Request-Id}
                        arguments: {order: string}
                        effect: idempotent
                        lock: "{context.customer}/{order}"
                        approve: always
                      - {name: mail, description: Mails., command: touch mailed}
                      - {name: log, description: Logs., command: touch logged, on_unknown: repeat}
                    """
                try write(agent, to: folder + "/clerk.yml")
                let script = Payer.script([.init("refund", ["order": "7"])], [.init("mail")], [.init("log")])
                try write(script.json, to: folder + "/plan.json")
                let only =
                    "lose-answer@effect-1,lose-answer@effect-2,lose-answer@effect-3,approve-twice,cancel@effect-2"
                return try await verify(
                    "clerk.yml", "--model", "scripted:plan.json", "--only", only, "--json", in: folder)
            }
            let outcomes = try JSONValue(text: test.output)["runs"]?.array?.map { $0["outcome"]?.string ?? "" }
            #expect(outcomes == ["right", "right", "keys", "waits", "right", "twice"], "\(test)")
            #expect(seen.all.isEmpty)
            #expect(try FileManager.default.contentsOfDirectory(atPath: folder).sorted() == ["clerk.yml", "plan.json"])
        }
    }

    /// The first process must end, although another one has taken its run over and finished it.
    @Test func aPausedRunOfAnAgentFileEndsWhenItWakes() async throws {
        let arguments = ["agent-keys.yml", "--model", "scripted:plan.json", "--only", "pause@effect-1", "--quiet"]
        let test = try await Payer.run(
            [Self.program, "verify", "agent"] + arguments, in: "\(Payer.root)/Benchmarks/other-agents")
        #expect(test.status == .exited(0) && test.output == "No effect was repeated or lost in 2 runs.\n", "\(test)")
    }
}
