import Checkout
import Foundation
import HoldfastRedis
import LocalHTTPServer
import TestWorld
import Testing

@testable import HoldfastAgentFiles
@testable import HoldfastAgents
@testable import HoldfastRunCore

@Suite("Agent files with look-ups", .timeLimit(.minutes(3))) struct LookUpFileTests {
    /// The tool of the first recipe in docs/python/look-ups.md, with a shorter wait.
    private static func recipe() throws -> String {
        let root = Checkout.root
        let guide = try String(contentsOf: root.appending(path: "docs/python/look-ups.md"), encoding: .utf8)
        let yaml = try #require(guide.firstMatch(of: /(?s)```yaml\ntools:\n(.*?)```/)).output.1
        return String(yaml.replacing(/lands_within: \w+/, with: "lands_within: 50ms"))
    }

    /// The bank answers the first payment with status 502, and has or has not made it.
    @Test(arguments: [true, false]) func aReferenceInTheMetadataOfAPayment(isMade: Bool) async throws {
        let (requests, payments) = (Log<LocalRequest>(), Log<JSONValue>())
        try await LocalHTTPServer.run { request, responder in
            requests.add(request)
            guard request["authorization"] == "Bearer the-token" else { return try await responder.answer(401, [], "") }
            if request.method == "GET" {
                let wanted = request.path.firstMatch(of: /\?reference=(.*)/)?.output.1.removingPercentEncoding
                let list = payments.all.filter { $0["metadata"]?["reference"]?.string == wanted }
                return try await responder.answer(200, [], JSONValue.object(["data": .array(list)]).text)
            }
            let reference = request.text.removingPercentEncoding?.firstMatch(of: /metadata\[reference\]=([^&]*)/)
            let payment: JSONValue = ["metadata": ["reference": .string(String(reference?.output.1 ?? ""))]]
            let isFirst = requests.all.count == 1
            if isMade || !isFirst { payments.add(payment) }
            try await responder.answer(isFirst ? 502 : 200, [], payment.text)
        } _: { server in
            try await AgentFileWorld.run(variables: ["BANK_URL": server.url, "BANK_TOKEN": "the-token"]) { world in
                let file = try world.agent(try Self.recipe(), call: "pay", ["to": "ann", "cents": 5])
                #expect(try await world.outcome(file) == .succeeded(["metadata": ["reference": "r1:1:0"]]))
            }
        }
        #expect(payments.all.count == 1)
        #expect(requests.all.count { $0.method == "POST" } == (isMade ? 1 : 2))
        #expect(requests.all.allSatisfy { $0.method == "POST" || $0["idempotency-key"] == nil })
    }

    /// A wrong URL also gets the status 404, so it means "not found" only if the file says so.
    @Test(arguments: [", not_found: 404", ""]) func aLookUpThatFencesGetsTheAttempt(option: String) async throws {
        let log = Log<String>()
        try await LocalHTTPServer.run { request, responder in
            log.add("\(request.method) \(request["holdfast-attempt"] ?? "")")
            try await responder.answer(request.method == "PUT" ? 404 : log.all.count == 1 ? 503 : 200, [], "{}")
        } _: { server in
            try await AgentFileWorld.run { world in
                let tool = """
                      - {name: pay, description: It., http: "POST \(server.url)/pay",
                         look_up: {http: "PUT \(server.url)/closed/{idempotency_key}", fences: true\(option)}}
                    """
                let status = try await world.journal(try world.agent(tool, call: "pay", [:])).0.status
                #expect(status == (option.isEmpty ? .waiting : .completed))
            }
        }
        #expect(log.all == ["POST 1", "PUT 1", "PUT 1", option.isEmpty ? "PUT 1" : "POST 2"])
    }

    @Test func aServiceThatKeepsTheQuotesOfTheHeaderIsNotPaidTwice() async throws {
        let keys = Log<String>()
        try await LocalHTTPServer.run { request, responder in
            guard request.method == "GET" else {
                keys.add(request["idempotency-key"] ?? "")
                return try await responder.answer(502, [], "{}")
            }
            let found = keys.all.filter { "/list/\($0)" == request.path.removingPercentEncoding }
            try await responder.answer(200, [], JSONValue.array(found.map { ["key": .string($0)] }).text)
        } _: { server in
            try await AgentFileWorld.run { world in
                let tool = """
                      - {name: pay, description: It., http: "POST \(server.url)/pay",
                         look_up: {http: "GET \(server.url)/list/{idempotency_key}", lands_within: 50ms}}
                    """
                let outcome = try await world.outcome(try world.agent(tool, call: "pay", [:]))
                #expect(outcome == .succeeded(["key": "\"r1:1:0\""]))
            }
        }
        #expect(keys.all.count == 1)
    }

    @Test func aJobIsLookedUpByItsID() async throws {
        let paths = Log<String>()
        try await LocalHTTPServer.run { request, responder in
            paths.add(request.path)
            try await responder.answer(200, [], "[]")
        } _: { server in
            try await AgentFileWorld.run { world in
                let text = """
                      - {name: pay, description: It., job: bank.pay, queue: bank,
                         look_up: {http: "GET \(server.url)/{idempotency_key}"}}
                    """
                let described = try world.agent(text, call: "pay", [:]).description.tools?.first
                let plain = AnyTool(name: "pay", description: "", effect: .unprotected(onUnknown: .askHuman)) { _, _ in
                    .null
                }
                let tool = try world.workshop.adding(described?.lookUp, to: plain, of: described, in: world.folder)
                let call = ToolContext(runID: "r", step: 1, index: 0)
                let answer = await tool.lookUp?.answer([:], call, world.store.runtime)
                #expect(answer == .notFound && paths.all == ["/\(call.workName)"])
            }
        }
    }

    @Test func aProgramGetsTheKeyAndAllArguments() async throws {
        try await AgentFileWorld.run { world in
            _ = try world.write("pay.sh", "#!/bin/sh\nexit 1\n")
            _ = try world.write("find.sh", "#!/bin/sh\necho \"[[\\\"$HOLDFAST_JOB_IDEMPOTENCY_KEY\\\", $(cat)]]\"\n")
            let tool = """
                  - {name: pay, description: It., command: ./pay.sh, arguments: {cents: integer}, fixed: {to: ann},
                     look_up: {command: ./find.sh}}
                """
            let outcome = try await world.outcome(try world.agent(tool, call: "pay", ["cents": 5]))
            #expect(outcome == .succeeded(["r1:1:0", ["args": [], "kwargs": ["cents": 5, "to": "ann"]]]))
        }
    }

    @Test func aToolOfAnMCPServerIsLookedUp() async throws {
        try await AgentFileWorld.run { world in
            try world.writeServer(of: "pay", answer: "os._exit(1)")
            _ = try world.write("find.sh", "#!/bin/sh\necho '[\"paid\"]'\n")
            let tool = "  - {mcp: ./server.py, look_ups: {pay: {command: ./find.sh}}}"
            #expect(try await world.outcome(try world.agent(tool, call: "pay", [:])) == .succeeded("paid"))
        }
    }

    @Test func onlyAnEmptyListIsNotFoundAndOnlyAnEntryWithTheKeyIsFound() {
        let lookUp = LookUpDescription()
        #expect(lookUp.answer([], key: "k") == .notFound)
        #expect(lookUp.answer([["ref": "k"]], key: "k") == .found(["ref": "k"]))
        for answer in [.null, "", ["data": [], "query": "k"], [["ref": "other"]], ["k", "k"]] as [JSONValue] {
            guard case .uncertain = lookUp.answer(answer, key: "k") else {
                Issue.record("\(answer.text) decides")
                continue
            }
        }
    }

    @Test(arguments: [
        (#"effect: pure, look_up: {http: "GET http://127.0.0.1/{idempotency_key}"}"#, "must not happen twice"),
        (#"look_up: {http: "GET http://127.0.0.1/all"}"#, "add {idempotency_key}"),
        (#"look_up: {http: "GET http://127.0.0.1/{order}"}"#, "there is no argument 'order'"),
        (#"look_up: {http: "GET http://127.0.0.1/{context.who}/{idempotency_key}"}"#, "has no value 'who'"),
        ("look_up: {command: ./missing}", "look_up.command"), ("look_up: {lands_within: 1s}", "http"),
    ])
    func mistakesAreReported(fields: String, words: String) throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let text = "name: a\nmodel: openai:m\ntools:\n  - {name: p, description: It., command: /bin/sh, \(fields)}"
        try text.write(toFile: folder.path + "/a.yml", atomically: true, encoding: .utf8)
        let error = #expect(throws: AgentFileError.self) { try AgentFile(path: folder.path + "/a.yml") }
        #expect(error?.lines.joined().contains(words) == true, "\(error?.lines ?? [])")
    }
}
