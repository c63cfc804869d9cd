import HTTPTypes
import HoldfastAgents
import HoldfastDocuments
import Hummingbird

/// The routes of the facts that agents remember.
extension GatewayServices {
    var memoryEndpoints: [Endpoint] {
        let fact: String = "/v1/memory/{namespace}/{fact}"
        return [
            Endpoint(
                .get, "/v1/memory/{namespace}", .read, group: "memory", name: "list_facts",
                "Lists the facts of a namespace by their names, or searches them.",
                parameters: [
                    .init(name: "q", schema: .string(length: 1...2000, description: "Finds the facts that fit best.")),
                    .init(name: "after", schema: .string(description: "The last name of the previous page.")),
                    .init(name: "limit", schema: .integer(1...100, default: 100)),
                ], answers: [.json(.list("FactList", "facts", of: Fact.shape.schema), "The facts.")]
            ) { call in
                let (memory, limit): (Memory, Int) = (try await memory(call), call.integer("limit") ?? 100)
                let facts: [Fact] =
                    if let question = call.text("q") { try await memory.search(question, limit: limit) } else {
                        try await memory.list(after: call.text("after") ?? "", limit: limit)
                    }
                return Response(json: ["facts": .array(facts.map(Fact.shape.json))])
            },
            Endpoint(
                .get, fact, .read, group: "memory", name: "get_fact", "Reads a fact.",
                answers: [.json(Fact.shape.schema, "The fact.")]
            ) { call in
                guard let fact = try await memory(call).get(call["fact"]) else { throw noFact(call) }
                return Response(json: Fact.shape.json(fact))
            },
            Endpoint(
                .put, fact, .run, group: "memory", name: "put_fact",
                "Writes a fact. 409 says that it has another revision.",
                body: .json(
                    BodySchema(properties: [
                        .required("text", .string(length: 1...Memory.longestText)),
                        .optional(
                            "revision",
                            .integer(
                                1...Int64.max, description: "That of the fact that is replaced. None for a new fact.")),
                        .optional("ttlSeconds", .integer(1...3_153_600_000, description: "When it is forgotten.")),
                    ])), answers: [.json(Fact.shape.schema, "The fact, with its new revision.")]
            ) { call in
                let fact: Fact = try await memory(call).put(
                    call["fact"], call.body["text"]?.string ?? "", replacing: call.body["revision"]?.integer,
                    ttl: call.body["ttlSeconds"]?.integer.map { .seconds($0) })
                return Response(json: Fact.shape.json(fact))
            },
            Endpoint(
                .delete, fact, .run, group: "memory", name: "delete_fact", "Forgets a fact.",
                answers: [.init(status: .noContent, description: "The fact is gone.")]
            ) { call in
                guard try await memory(call).delete(call["fact"]) else { throw noFact(call) }
                return Response(status: .noContent)
            },
        ]
    }

    private func memory(_ call: Call) async throws -> Memory {
        let directory: String = try openLibrary().factDirectory
        let facts: MemoryStore = MemoryStore(store, keys: keys)
        try await facts.copyFacts(from: directory)
        return try facts.namespace(call["namespace"])
    }

    private func noFact(_ call: Call) -> Refusal {
        Refusal(.notFound, "not-found", "the namespace has no fact \(call["fact"].prefix(200))")
    }
}

extension Fact {
    fileprivate static let shape = AnswerShape<Self>(
        "Fact",
        required: [
            .init("name", \.name), .init("text", \.text), .init("revision", { Int($0.revision) }),
            .init("written", \.written),
        ],
        optional: [.init("expires", \.expires)])
}
