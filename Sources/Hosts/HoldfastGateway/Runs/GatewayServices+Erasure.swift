import HTTPTypes
import HoldfastAgents
import HoldfastDocuments
import Hummingbird

/// The route that erases a customer or a thread. It reaches runs of all agents, so tokens with limits cannot use it.
extension GatewayServices {
    var erasureEndpoints: [Endpoint] {
        [
            Endpoint(
                .post, "/v1/erasures", .operate, group: "runs", name: "erase",
                "Deletes all runs, conversations, jobs and facts of a thread, or of one value of the context.",
                parameters: [.wait],
                body: .json(
                    BodySchema(
                        properties: [
                            .optional("thread", .string(length: 1...200)),
                            .optional("force", .boolean(description: "Also erase the runs with unfinished work.")),
                            .optional(
                                "memory",
                                .array(
                                    of: .string(length: 1...400), count: 0...100,
                                    description: "Namespaces whose facts are all deleted, whoever wrote them.")),
                        ], free: [.init(name: "context", kind: .object, description: "One name with its value.")])),
                answers: [
                    .json(Erasure.schema, "All is erased."),
                    .json(Erasure.schema, "Cancelled runs have not ended yet: repeat the request.", status: .accepted),
                    .json(Erasure.schema, "All is erased but the runs with unfinished work.", status: .conflict),
                ], handle: erase)
        ]
    }

    @Sendable private func erase(_ call: Call) async throws -> Response {
        let context: [String: String] = try call.texts("context")
        let owner: RunOwner
        switch (context.first, call.body["thread"]?.string) {
        case (let pair?, nil) where context.count == 1: owner = .context(name: pair.key, value: pair.value)
        case (nil, let name?): owner = .thread(try await thread(toList: name, for: call.caller))
        default: throw Refusal(.unprocessableContent, "invalid", "body: needs either thread, or context with one value")
        }
        for meant in try await runs.owners(meantBy: owner) { try await check(allOf: meant.filter, call.caller) }
        let erasure: Erasure = try await runs.erase(
            owner, libraries: library.map { [$0.factDirectory] } ?? [],
            namespaces: call.body["memory"]?.array?.compactMap(\.string) ?? [],
            force: call.body["force"] == true, patience: min(call.wait ?? .seconds(10), limits.longestWait),
            by: call.caller.name)
        let status: HTTPResponse.Status = erasure.kept != nil ? .conflict : erasure.active.isEmpty ? .ok : .accepted
        return Response(json: try JSONValue(encoding: erasure), status: status)
    }
}

extension Erasure {
    fileprivate static let schema: JSONValue = [
        "title": "Erasure", "type": "object",
        "required": ["runs", "threads", "jobs", "schedules", "facts", "active", "missingLibraries"],
        "properties": [
            "runs": ["type": "integer"], "threads": ["type": "integer"], "jobs": ["type": "integer"],
            "schedules": ["type": "integer"], "facts": ["type": "integer"],
            "active": ["type": "array", "items": ["type": "string"], "description": "Runs that have not ended."],
            "cancelled": [
                "type": "object", "description": "The runs that were cancelled, each with a list of the steps to undo.",
            ],
            "kept": ["type": "object", "description": "The runs that were not erased, each with what it owes."],
            "unrewritten": [
                "type": "object",
                "description": "The servers whose append-only files may still have the data, each with the reason.",
            ],
            "missingLibraries": [
                "type": "array", "items": ["type": "string"],
                "description":
                    "Libraries of workers that are not on the gateway's machine. Their copies of facts stay.",
            ],
        ],
    ]
}
