import Foundation
import HoldfastAgents
import HoldfastChaos
import HoldfastHistory
import HoldfastProcess
import LocalHTTPServer
import TestTags
import TestWorld
import Testing

@testable import HoldfastCrashTesting

/// How effects and processes are seen, and what the test says if it sees too little.
@Suite("What crash tests observe", .serialized, .timeLimit(.minutes(10)), .lane(.heavy))
struct SlowObservationTests {
    @Test(arguments: [
        ("start: .*", "start: 'true'", "never asked the stand-in model"),
        ("start: .*", "start: exit 3", "never asked the stand-in model, and 'start' ended (exit status 3)"),
        ("start: .*", "start: sleep 600\ntimeout: 100ms", "did not end within its 'timeout'"),
        ("start: exec ", "start: trap 'exit 3' EXIT; ", "fails without any fault: 'start' ended (exit status 3)"),
        ("POST /transfer", "POST /payments", "the program sends POST /transfer to BANK_URL; list it"),
        ("effects:", "effects:\n  - {variable: MAIL_URL, request: POST /send}", "POST /send never happened"),
        ("effects:", "effects:\n  - count: echo 4", "'count' printed the same before and after"),
        ("to, amount", "to, sum", "'same' names the field sum, but POST /transfer has amount, memo, to"),
    ])
    func aTestThatSeesTooLittleIsUndecided(old: String, new: String, reason: String) async throws {
        let yaml = try await Payer.yaml().replacing(/approve: .*\n/, with: "").replacing(try Regex(old), with: new)
        let report = try await Payer.test(yaml)
        #expect(report.verdict == .unknown && report.runs.count == 1)
        #expect(report.runs[0].finding?.contains(reason) == true, "\(report.runs)")
    }

    @Test func aProgramThatStopsHalfwayIsUndecided() async throws {
        let yaml = try await Payer.yaml().replacing(/approve: .*\n/, with: "")
            .replacing("start: exec ", with: "start: trap 'exit 0' EXIT; ")
        let report = try await Payer.test(yaml, Payer.script([Payer.transfer("ann", 5)], [Payer.transfer("bob", 100)]))
        #expect(report.runs.map(\.outcome) == [.undecided])
        #expect(report.runs[0].finding?.hasPrefix("the program ended before turn 3 of the script") == true)
    }

    @Test func aProgramThatIgnoresTheIDOfTheRunIsUndecided() async throws {
        try await withTemporaryDirectory { folder in
            let report = try await Payer.test(Payer.yaml().replacing("{dir}", with: folder))
            #expect(report.verdict == .unknown)
            #expect(report.runs[0].finding?.contains("give the program {run} as its id") == true)
        }
    }

    @Test func aCommandCountsEffects() async throws {
        let yaml = """
            setup: echo order-7 > {dir}/rows
            start: echo order-7 >> {dir}/rows; echo {run} >> {dir}/rows
            effects:
              - count: sort {dir}/rows | uniq -c | awk '{print $2 "|" $1}'
            """
        let report = try await Payer.test(yaml, nil)
        #expect(report.effects == ["count of order-7": 1, "count of {run}": 1])
        #expect(report["start-again"]?.finding == "count of order-7 happened twice instead of once")
    }

    @Test func forwardedRequestsReachTheRealService() async throws {
        let seen = Log<String>()
        let report = try await LocalHTTPServer.run { request, responder in
            seen.add("\(request.method) \(request.path)")
            try await responder.answer(200, [], "{}")
        } _: { server in
            let yaml = try await Payer.yaml(bank: "forward: '\(server.url)/api'")
            return try await Payer.test(yaml, only: ["lose-answer@effect-1"])
        }
        #expect(report.runs.map(\.outcome) == [.right, .twice])
        #expect(seen.all == Array(repeating: "POST /api/transfer", count: 4))
    }

    @Test func aKillReachesProcessesThatHaveLeftTheGroup() async throws {
        let yaml = try await Payer.yaml().replacing("start: exec", with: "start: setsid --fork --wait")
        let report = try await Payer.test(yaml, only: ["kill-before@effect-1"])
        // A survivor would repeat its request.
        let effects = report.runs.last?.timeline.filter { $0.kind == .effect }
        #expect(effects?.map(\.process) == [2])
    }

    @Test func anInterruptedTestLeavesNothingBehind() async throws {
        try await withTemporaryDirectory { folder in
            let yaml = """
                setup: sleep 600 & echo $! >> \(folder)/pids
                start: cd \(folder); sleep 600 & echo $! $$ >> pids; echo {dir} > new; mv new dir; wait
                teardown: touch \(folder)/torn
                effects: [{count: echo 0}]
                """
            let test = Task { try await Payer.test(yaml, nil) }
            try await eventually { FileManager.default.fileExists(atPath: folder + "/dir") }
            let words = { (name: String) in
                try String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8).split(whereSeparator: \.isWhitespace)
            }
            let processes = try words("pids").compactMap { Int32($0).flatMap(ProcessIdentity.init(pid:)) }
            #expect(processes.count == 3)
            test.cancel()
            await #expect(throws: CancellationError.self) { try await test.value }
            try await eventually { !processes.contains(where: \.isAlive) }
            #expect(FileManager.default.fileExists(atPath: folder + "/torn"))
            #expect(!FileManager.default.fileExists(atPath: String(try words("dir")[0])))
        }
    }

    @Test func theOfficialSDKsAcceptTheStandIns() async throws {
        let environment = "\(Payer.root)/.build/crash-venv"
        let packages = ["openai==3.76.1", "anthropic==2.25.0", "mcp==2.4.1"]
        let setup = try await Payer.run(["\(Payer.root)/scripts/python-packages.sh", environment] + packages)
        try #require(setup.status.isSuccess, "\(setup.error)")
        try await withTemporaryDirectory { folder in
            let yaml = """
                start: "'\(environment)/bin/python' '\(Payer.root)/Tests/Support/CrashTesting/sdks.py' > \(folder)/said"
                model: {script: plan.json}
                effects: [{variable: TOOLS_URL, mcp: transfer, same: [to, amount]}]
                reads: [{variable: TOOLS_URL, mcp: balance, answer: {cents: 900}}]
                timeout: 8m
                """
            let script = ScriptedModel(turns: [
                .init(say: "I look first.", calls: [.init("balance")]),
                .init(calls: [Payer.transfer("Zoë \"Z\"", 5), Payer.transfer("bob", 7)]), .init(say: "Paid."),
            ])
            let file = try CrashFile(yaml: yaml, path: "\(folder)/crash.yml")
            let run = try await CrashTest(file).withContext(script: script) {
                try await Trial($0, injection: nil, clean: nil, seed: 1).run()
            }
            #expect(run.ending == .finished && run.problem == nil, "\(run.output)")
            #expect(run.happened == [#"transfer to="Zoë \"Z\"" amount=5"#: 6, #"transfer to="bob" amount=7"#: 6])
            let said = try String(contentsOfFile: folder + "/said", encoding: .utf8).split(separator: "\n")
            #expect(said.first == "the history has the call lonely of transfer, but no result for it")
            let apis = ["chat", "chat", "responses", "responses", "messages", "messages"]
            #expect(said.dropFirst().map(String.init) == apis.map { "\($0) Paid." })
        }
    }
}
