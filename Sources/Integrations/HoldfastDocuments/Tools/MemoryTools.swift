public import HoldfastAgents

/// The tools `recall`, `remember` and `forget`, with which an agent keeps facts beyond its conversation.
public struct MemoryTools: Sendable {
    let memory: Memory

    public init(_ memory: Memory) { self.memory = memory }

    public static let names = ["recall", "remember", "forget"]

    public var all: [AnyTool] { [recall, remember, forget] }

    private static let name = JSONSchema.string(
        length: 1...200, description: "A short name for the fact, such as diet/ann")

    private var recall: AnyTool {
        AnyTool(
            name: "recall",
            description: "Finds facts that were remembered earlier, also in other conversations. Do this before you "
                + "remember something.",
            parameters: .object([
                .required("about", .string(length: 1...2000, description: "A question, some words, or a fact's name"))
            ]), effect: .pure
        ) { arguments, _ in
            let about = arguments["about"]?.string ?? ""
            let named = try await memory.get(about).map { [$0] } ?? []
            let found = try await memory.search(about).filter { $0.name != about }
            return .array((named + found).map(Self.json))
        }
    }

    private var remember: AnyTool {
        AnyTool(
            name: "remember", description: "Remembers a fact for later conversations, or corrects it.",
            parameters: .object([
                .required("name", Self.name),
                .required("text", .string(length: 1...10_000, description: "All that holds now, not only what is new")),
                .optional("revision", .integer(1...Int64.max, description: "That of the fact that this corrects")),
                .optional("days", .integer(1...36_500, description: "Forget it after so many days")),
            ]), effect: .idempotent
        ) { arguments, context in
            try await DocumentTools.refusing {
                let ttl = arguments["days"]?.integer.map { Duration.seconds($0 * 86_400) }
                let fact = try await memory.put(
                    arguments["name"]?.string ?? "", arguments["text"]?.string ?? "",
                    replacing: arguments["revision"]?.integer, ttl: ttl, key: context.idempotencyKey,
                    for: RunOwner.all(of: context))
                return ["name": .string(fact.name), "revision": .integer(fact.revision)]
            }
        }
    }

    private var forget: AnyTool {
        AnyTool(
            name: "forget", description: "Forgets a fact that no longer holds.",
            parameters: .object([
                .required("name", Self.name),
                .required("revision", .integer(1...Int64.max, description: "That of the fact, from recall")),
            ]), effect: .idempotent
        ) { arguments, _ in
            try await DocumentTools.refusing {
                let wasThere = try await memory.delete(
                    arguments["name"]?.string ?? "", revision: arguments["revision"]?.integer)
                return ["forgotten": .bool(wasThere)]
            }
        }
    }

    private static func json(_ fact: Fact) -> JSONValue {
        ["name": .string(fact.name), "text": .string(fact.text), "revision": .integer(fact.revision)]
    }
}
