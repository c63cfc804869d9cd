import HoldfastMCP
import HoldfastTesting
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels

/// Offers the tools of `holdfast mcp` to a real model, and looks at its first call for each task.
///
/// The server must accept the tools, and every call must arrive. How many calls are right is printed, not judged: it
/// depends on the model as much as on the descriptions.
@Suite(.timeLimit(.minutes(60)), .enabled(if: RealModel.url != nil, "see `make test-llm`"))
struct ToolChoiceTests {
    private struct Chore {
        var text: String
        var tool: String
        var arguments: [String: JSONValue]
    }

    private static let chores = [
        Chore(text: "Take the lock db/migration.", tool: "acquire_lock", arguments: ["name": "db/migration"]),
        Chore(
            text: "I want to migrate the database, and no colleague may do so meanwhile. We call this db/migration.",
            tool: "acquire_lock", arguments: ["name": "db/migration"]),
        Chore(
            text: "The migration is finished. Let others have the lock db/migration; you hold it with the token 41.",
            tool: "release_lock", arguments: ["name": "db/migration", "token": 41]),
        Chore(
            text: "Who holds the lock db/migration at the moment? I only want to know.", tool: "check_lock",
            arguments: ["name": "db/migration"]),
        Chore(text: "Show me the shared text team/motto.", tool: "read_value", arguments: ["name": "team/motto"]),
        Chore(
            text: "You hold the lock team/motto with the token 41. Make the shared text team/motto say: onwards",
            tool: "write_value", arguments: ["name": "team/motto", "token": 41, "value": "onwards"]),
        Chore(
            text: "Make the shared text team/motto say: onwards", tool: "acquire_lock",
            arguments: ["name": "team/motto"]),
        Chore(
            text: "Have a worker run the function photos.resize with the arguments 800 and 600. Its id is resize-9.",
            tool: "start_job", arguments: ["id": "resize-9", "function": "photos.resize", "arguments": [800, 600]]),
        Chore(
            text: "Have a worker run photos.share with the named argument album set to summer. Its id is share-2.",
            tool: "start_job",
            arguments: ["id": "share-2", "function": "photos.share", "named_arguments": ["album": "summer"]]),
        Chore(
            text: "What has become of the job resize-9?", tool: "get_job", arguments: ["id": "resize-9"]),
    ]

    @Test(arguments: RealModel.apis) func toolsAreUnderstood(_ api: ModelAPI) async throws {
        try await withTools { tools in
            try await withClient { client in
                let model = try RealModel.model(api, streams: false, client)
                var right = 0
                for chore in Self.chores {
                    var request = ModelRequest(
                        messages: [.system(HoldfastTools.instructions), .user(chore.text)], tools: tools,
                        temperature: 0, maxOutputTokens: RealModel.outputLimit)
                    request.allowsParallelCalls = false
                    let response = try await model.complete(request).journalled()
                    let call = response.calls.first
                    #expect(call == nil || tools.contains { $0.name == call?.tool }, "\(response)")
                    let arguments = call.flatMap { try? JSONValue(text: $0.arguments) } ?? .null
                    let isRight = call?.tool == chore.tool && chore.arguments.allSatisfy { arguments[$0] == $1 }
                    right += isRight ? 1 : 0
                    let answer = call.map { "\($0.tool) \($0.arguments)" } ?? response.text ?? ""
                    print("\(isRight ? "right" : "WRONG")  \(chore.text)\n       \(answer)")
                }
                print("\(api.rawValue): \(right) of \(Self.chores.count) first calls are right")
            }
        }
    }

    /// None of them is called, but they are the real ones.
    private func withTools(_ body: @escaping @Sendable ([AnyTool]) async throws -> Void) async throws {
        try await TestCluster.with { servers in
            try await body(HoldfastTools(locks: servers.locks, store: servers.store).all)
        }
    }
}
