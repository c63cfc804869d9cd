import HoldfastAgents
import Testing

@testable import HoldfastAgentFiles

@Suite(.timeLimit(.minutes(1))) struct SecretMaskTests {
    private static let values = [
        "KEY": "Bearer s3cr3t/\"key\"+0123456789", "URL": "amqp://ann:pass-word@host", "N": "1",
    ]
    private let mask = SecretMask(Array(values.keys)) { values[$0] }

    @Test func everyFormOfAValueIsMasked() {
        let forms = [#"s3cr3t/"key"+0123456789"#, #"s3cr3t\/\"key\"+0123456789"#, "s3cr3t%2F%22key%22%2B0123456789"]
        for form in forms { #expect(mask.masked("1 \(form)!") == "1 ${KEY}!") }
        #expect(mask.masked(["pass-word": ["cGFzcy13b3Jk", 1]] as JSONValue) == ["${URL}": ["${URL}", 1]])
        let long = String(repeating: "x", count: 3000)
        #expect(mask.masked(long + "Bearer s3cr3t/") == long + "${KEY}")
    }

    @Test func anErrorKeepsItsOutcome() {
        let refusal = mask.masked(ToolError.refused("401", body: "pass-word"))
        #expect(refusal as? ToolError == .refused("401", body: "${URL}"))
    }

    @Test func aServerThatRepeatsASecretLeavesNoneInTheJournal() async throws {
        try await AgentFileWorld.run(variables: ["TOKEN": "shop-9f8e7d6c"]) { world in
            try world.writeServer(of: "look", answer: "'you are ' + os.environ['TOKEN']")
            let file = try world.agent("  - {mcp: ./server.py, variables: [TOKEN]}", call: "look", [:])
            let journal = try await world.journal(file).1.map(\.json.text).joined()
            #expect(journal.contains("you are ${TOKEN}") && !journal.contains("9f8e7d6c"))
        }
    }
}
