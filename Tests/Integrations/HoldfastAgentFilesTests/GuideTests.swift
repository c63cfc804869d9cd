import Checkout
import Foundation
import HoldfastAgentFiles
import HoldfastAgents
import Testing

/// The example of docs/agent-files/writing-a-file.md is a correct agent, and its program works.
@Suite(.timeLimit(.minutes(2))) struct GuideTests {
    private func block(_ language: String) throws -> String {
        let root = Checkout.root
        let guide = try String(contentsOf: root.appending(path: "docs/agent-files/writing-a-file.md"), encoding: .utf8)
        let start = try #require(guide.range(of: "```\(language)\n"))
        let end = try #require(guide.range(of: "```", range: start.upperBound..<guide.endIndex))
        return String(guide[start.upperBound..<end.lowerBound])
    }

    @Test func theExampleRuns() async throws {
        try await AgentFileWorld.run(variables: ["SHOP_TOKEN": "a"]) { world in
            _ = try world.write("refund.py", try block("python"))
            _ = try world.write(
                "script.json",
                #"""
                {"turns": [
                    {"calls": [{"tool": "refund", "arguments": {"order": "7", "cents": 500}}]}, {"say": "Done."}
                ]}
                """#)
            let text = try block("yaml").replacing("openai:gpt-4.1-mini", with: "scripted:script.json")
            let file = try AgentFile(path: try world.write("clerk.yml", text))
            #expect(try await world.outcome(file) == .succeeded(["refunded": 500]))
        }
    }
}
