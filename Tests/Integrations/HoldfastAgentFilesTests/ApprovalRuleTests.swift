import Testing

@testable import HoldfastAgentFiles
@testable import HoldfastAgents

/// Which calls need a person, by the field `approve` of a tool.
@Suite struct ApprovalRuleTests {
    private static func tool(_ approve: JSONValue) throws -> ToolApproval {
        let tool: JSONValue = [
            "name": "refund", "command": ["refund"], "approve": approve,
            "arguments": [
                "order": "string", "cents": ["type": "integer", "minimum": 1], "fast": "boolean",
                "payment": ["properties": ["euros": "number", "to": "string"]],
            ],
        ]
        return try tool.decoded(as: ToolDescription.self).rules().approval
    }

    @Test func aRuleWithoutATypeHasThatOfItsArgument() throws {
        let large = try Self.tool(["cents": ["minimum": 10_000]])
        #expect(large.isNeeded(for: ["order": "7", "cents": 10_000]))
        #expect(!large.isNeeded(for: ["order": "7", "cents": 9999]))
        let fast = try Self.tool(["fast": [:], "order": ["enum": ["7"]]])
        #expect(fast.isNeeded(for: ["order": "7", "fast": true]))
        #expect(!fast.isNeeded(for: ["order": "8", "fast": true]) && fast.isNeeded(for: ["order": "7"]))
    }

    @Test func aRuleAboutOneFieldIgnoresTheOthers() throws {
        let large = try Self.tool(["payment": ["properties": ["euros": ["minimum": 100]]]])
        #expect(large.isNeeded(for: ["payment": ["euros": 100, "to": "ann"]]))
        #expect(!large.isNeeded(for: ["payment": ["euros": 99, "to": "ann"]]))
    }

    @Test func aFractionDoesNotPassARuleAboutIntegers() throws {
        let large = try Self.tool(["payment": ["properties": ["euros": ["type": "integer", "minimum": 100]]]])
        #expect(large.isNeeded(for: ["payment": ["euros": .number(500.5)]]))
    }

    @Test func aStoredRuleThatCannotMatchAsksAlways() throws {
        #expect(try Self.tool(["cents": "string"]).isNeeded(for: ["cents": 1]))
    }
}
