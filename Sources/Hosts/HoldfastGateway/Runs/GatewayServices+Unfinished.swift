import HTTPTypes
import HoldfastAgents
import Hummingbird

/// The routes for the work that ended runs still owe. Its list may outlive a run, so it needs a token for all runs.
extension GatewayServices {
    var unfinishedEndpoints: [Endpoint] {
        [
            Endpoint(
                .get, "/v1/unfinished", .read, group: "runs", name: "list_unfinished",
                "Lists the runs that have ended with unfinished work, the oldest first.",
                parameters: [.init(name: "limit", schema: .integer(1...1000, default: 100))],
                answers: [.json(.list("UnfinishedList", "runs", of: UnfinishedRun.shape.schema), "The runs.")]
            ) { call in
                try call.caller.requireAllRuns()
                let found = try await runs.effects.unfinished(limit: call.integer("limit") ?? 100)
                return Response(json: ["runs": .array(found.map(UnfinishedRun.shape.json))])
            },
            Endpoint(
                .delete, "/v1/unfinished/{id}", .operate, group: "runs", name: "dismiss_unfinished",
                "Records that a person has dealt with the unfinished work of a run.",
                answers: [.init(status: .noContent, description: "The run is no longer listed.")]
            ) { call in
                try call.caller.requireAllRuns()
                guard try await runs.effects.dismiss(call["id"], by: call.caller.name) else {
                    throw Refusal(.notFound, "not-found", "the run \(call["id"].prefix(200)) has no unfinished work")
                }
                return Response(status: .noContent)
            },
        ]
    }
}

extension UnfinishedRun {
    fileprivate static let shape = AnswerShape<Self>(
        "UnfinishedRun",
        required: [
            .init("id", \.id), .init("agent", \.agent), .init("ended", \.ended),
            .init("exists", \.exists, "False if the run is deleted. Its work then has only kinds."),
            .init("work", { JSONValue.array($0.work.map(\.json)) }, schema: .list(of: workSchema)),
        ])

    private static let workSchema: JSONValue = [
        "title": "UnfinishedWork", "type": "object", "required": ["kind", "tool", "arguments", "reason"],
        "properties": [
            "kind": ["type": "string", "description": "approved_call, undo, unknown_outcome or started_work."],
            "tool": ["type": "string"], "arguments": ["type": "string"], "reason": ["type": "string"],
            "action": ["type": "string", "description": "What a person can do now to settle the work."],
        ],
    ]
}
