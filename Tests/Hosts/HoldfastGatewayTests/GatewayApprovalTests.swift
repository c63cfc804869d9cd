import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import Testing

/// Who may approve, and with what.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayApprovalTests {
    @Test func wrongArgumentsLeaveTheQuestionOpen() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.working(try .payer(.always)) {
                try await fixture.ask("r")
                try await fixture.serving { (client) async throws in
                    let wrong: [JSONValue] = [["cents": "120.50"], ["cents": 0], [:], ["cents": 1, "cent": 2]]
                    for arguments in wrong {
                        let answer = try await client.post(
                            "/v1/approvals/r:1:0", ["decision": "approve", "arguments": arguments])
                        #expect(answer.status == 400 && answer.text.contains("arguments.cent"), "\(arguments.text)")
                    }
                    let asked = try #require(
                        try await client.get("/v1/approvals").json["approvals"]?[0]?["asked"]?.string)
                    let right: JSONValue = [
                        "decision": "approve", "arguments": ["cents": 1], "asked": .string(asked.dropLast() + "+00:00"),
                    ]
                    #expect(try await client.post("/v1/approvals/r:1:0", right).status == 204)
                }
            }
        }
    }

    @Test(arguments: [false, true]) func aStarterApprovesOnlyIfTheToolSaysSo(admitsStarter: Bool) async throws {
        let rights: GatewayFixture.Rights = ([.read, .approve], TokenLimits())
        try await GatewayFixture.with { fixture in
            var rule = ToolApproval.always
            rule.admitsStarter = admitsStarter
            try await fixture.working(try .payer(rule)) {
                try await fixture.ask("r", by: "ann")
                try await fixture.serving(to: ["ann": rights, "bob": rights]) { (callers) async throws in
                    for (name, status) in [("ann", admitsStarter ? 204 : 409), ("bob", 204)] {
                        let answer = try await callers[name].post("/v1/approvals/r:1:0", ["decision": "approve"])
                        #expect(answer.status == status, "\(name)")
                    }
                }
            }
        }
    }

    @Test func twoPeopleBesideTheStarterApproveTheSameArguments() async throws {
        let rights: GatewayFixture.Rights = ([.read, .approve], TokenLimits())
        try await GatewayFixture.with { fixture in
            var rule = ToolApproval.always
            (rule.approvers, rule.excludesStarter) = (2, true)
            try await fixture.working(try .payer(rule)) {
                try await fixture.ask("r", by: "ann")
                try await fixture.ask("s", by: "ann")
                try await fixture.serving(to: ["Ann": rights, "bob": rights, "eve": rights]) { (callers) async throws in
                    let approve: JSONValue = ["decision": "approve"]
                    let less: JSONValue = ["decision": "approve", "arguments": ["cents": 7777]]
                    let settle: JSONValue = ["decision": "settle", "result": 1]
                    let answers: [(String, JSONValue, Int)] = [
                        ("Ann", approve, 409), ("Ann", settle, 409), ("bob", settle, 202), ("bob", approve, 202),
                        ("bob", approve, 202), ("eve", less, 202),
                    ]
                    for (name, answer, status) in answers {
                        #expect(try await callers[name].post("/v1/approvals/r:1:0", answer).status == status, "\(name)")
                    }
                    let page = try await callers["bob"].get("/").text
                    #expect(page.contains("7777") && page.contains("Approve with these arguments"))
                    #expect(page.contains("Pays a supplier.") && page.contains("started by"))
                    #expect(try await callers["bob"].post("/v1/approvals/r:1:0", less).status == 204)
                    #expect(try await callers["bob"].post("/v1/approvals/r:1:0", less).status == 204)
                    #expect(try await callers["bob"].get("/v1/runs/r?wait=60").json["status"] == "completed")
                    #expect(try await callers["bob"].get("/v1/runs/r/journal").text.contains("bob and eve"))
                    #expect(try await callers["Ann"].post("/v1/approvals/s:1:0", ["decision": "deny"]).status == 204)
                }
            }
        }
    }

    @Test func theListHasACountFiltersAndPages() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.working(try .payer(.always)) {
                for id in ["a", "b", "c"] { try await fixture.ask(id) }
                try await fixture.serving { (client) async throws in
                    let first = try await client.get("/v1/approvals?limit=2").json
                    #expect(first["count"] == 3 && first["approvals"]?.array?.count == 2)
                    let next = try #require(first["next"]?.string)
                    // The page goes on after a question that is gone.
                    _ = try await client.post("/v1/approvals/b:1:0", ["decision": "deny"])
                    #expect(try await client.ids("/v1/approvals?after=\(next)") == ["c:1:0"])
                    #expect(try await client.ids("/v1/approvals?agent=clerk&tool=pay") == ["a:1:0", "c:1:0"])
                    #expect(try await client.ids("/v1/approvals?run=c") == ["c:1:0"])
                    #expect(try await client.ids("/v1/approvals?tool=mail") == [])
                    #expect(try await client.get("/metrics").text.contains("holdfast_approvals_open 2\n"))
                }
            }
        }
    }
}
