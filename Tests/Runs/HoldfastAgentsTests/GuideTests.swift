import Checkout
import Foundation
import HoldfastAgents
import HoldfastConnection
import HoldfastJobs
import HoldfastTesting
import Testing

/// The code of docs/swift/agents.md, compiled and run. `theGuideShowsThisCode` compares the two.
actor Bank {
    private var balances: [String: Int64] = [:]
    private var answers: [String: Int64] = [:]

    /// At most once a key.
    func deposit(_ amount: Int64, to account: String, key: String) -> Int64 {
        if let answer = answers[key] { return answer }
        let balance = balances[account, default: 0] + amount
        balances[account] = balance
        answers[key] = balance
        return balance
    }
}

struct Deposit: Tool {
    struct Arguments: Decodable, Sendable {
        var account: String
        var amount: Int64?
    }

    let name = "deposit"
    let description = "Adds credits to an account and answers its new balance."
    let effect = ToolEffect.idempotent
    let bank: Bank

    func call(_ arguments: Arguments, context: ToolContext) async throws -> JSONValue {
        guard arguments.account != "closed" else { throw ToolError.refused("the account is closed") }
        let amount = arguments.amount ?? 10
        return .integer(await bank.deposit(amount, to: arguments.account, key: context.idempotencyKey))
    }
}

@Suite struct GuideTests {
    @Test func theGuideRuns() async throws {
        let script = try #require(try Self.blocks("json").first)
        let model = try ScriptedModel(json: script)
        let bank = Bank()
        for _ in 1...2 {
            let agent = Agent(
                model: model, tools: try ToolSet([Deposit(bank: bank)]), instructions: "You are a careful clerk.")
            let result = try await agent.run("Put 5 credits on a.", runID: "run-1") { event in
                if case .toolCalled(let call, let context) = event { print("\(context.idempotencyKey) \(call.tool)") }
            }
            print(result.stopReason, result.text ?? "")
            #expect(result.isComplete)
            #expect(result.text == "Account a has 5 credits now.")
        }
    }

    @Test func theDurableGuideRuns() async throws {
        let script = try #require(try Self.blocks("json").first)
        let bank = Bank()
        let agent = Agent(model: try ScriptedModel(json: script), tools: try ToolSet([Deposit(bank: bank)]))
        try await TestCluster.with { cluster in
            let holdfast = try await HoldfastClient.connect(store: cluster.storeURL, nodes: cluster.nodeURLs)
            let worker = try holdfast.worker(agents: ["clerk": agent])
            let runs = holdfast.runs
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await worker.run() }

                let run = try await runs.start("clerk", "Put 5 credits on a.", id: "deposit-7")
                let ended = try await runs.wait(for: run.id, patience: .seconds(60))

                #expect(ended.status == .completed)
                worker.shutdown()
                try await group.waitForAll()
            }
            await holdfast.close()
        }
    }

    @Test func permissionIsAskedForLikeThis() throws {
        struct Refund: Tool {
            struct Arguments: Decodable, Sendable { var cents: Int }
            let name = "refund"
            let description = "Pays money back."
            let parameters = JSONSchema.object([.required("cents", .integer(1...Int64.max))])
            let effect = ToolEffect.idempotent
            func call(_ arguments: Arguments, context: ToolContext) async throws -> JSONValue { "paid" }
        }
        var refund = AnyTool(Refund())
        refund.approval = .when(["cents": .integer(10_000...Int64.max)], expires: .seconds(86_400))
        #expect(refund.approval.expires == .seconds(86_400))
    }

    @Test func modelsAreMadeLikeThis() async throws {
        let key = ProcessInfo.processInfo.environment["OPENAI_API_KEY"].map { APIKey($0) }
        let gpt = OpenAIModel(name: "gpt-4.1-mini", apiKey: key)
        let llama = OpenAIModel(name: "llama3.2", baseURL: "http://localhost:11434/v1")
        #expect(gpt.baseURL == "https://api.openai.com/v1" && llama.apiKey == nil)

        let thinker = OpenAIResponsesModel(name: "gpt-5", apiKey: key)
        var claude = AnthropicModel(name: "claude-sonnet-4-5", apiKey: APIKey("sk-ant-…"))
        claude.options = ["thinking": ["type": "adaptive"]]
        #expect(thinker.baseURL == gpt.baseURL && claude.baseURL == "https://api.anthropic.com/v1")
    }

    @Test func theGuideShowsThisCode() throws {
        let source = Self.squeezed(try String(contentsOf: URL(filePath: #filePath), encoding: .utf8))
        let blocks = try Self.blocks("swift")
        #expect(blocks.count == 7)
        for block in blocks { #expect(source.contains(Self.squeezed(block)), "not compiled:\n\(block)") }
    }

    /// Line breaks and indentation do not matter.
    private static func squeezed(_ text: String) -> String {
        text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    private static func blocks(_ language: String) throws -> [String] {
        let guide = Checkout.root.appending(path: "docs/swift/agents.md")
        let pieces = try String(contentsOf: guide.standardized, encoding: .utf8).components(separatedBy: "```")
        return pieces.filter { $0.hasPrefix(language + "\n") }.map { String($0.dropFirst(language.count + 1)) }
    }
}
