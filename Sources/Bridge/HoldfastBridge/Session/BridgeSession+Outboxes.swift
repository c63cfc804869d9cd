import HoldfastAgents
import HoldfastWorkflows

/// The requests with which a client keeps a user's database in step with the store.
extension BridgeSession {
    func storeID() async throws -> JSONValue { .string(try await servers.runs().store.first.storeID()) }

    func markOutbox(_ fields: Fields) async throws -> JSONValue {
        let expected: Int64 = try fields.optionalInteger("expected") ?? 0
        let mark: Int64 = try fields.optionalInteger("mark") ?? expected
        let store: RunStore = try await servers.runs().store.first
        return .integer(try await store.mark(outbox: try fields.text("outbox"), from: expected, to: mark))
    }

    func sealOutboxRow(_ fields: Fields) async throws -> JSONValue {
        .string(try await servers.runs().store.first.seal(outboxRow: try fields.text("row")))
    }

    /// Null if the row's encryption key is gone, or if the row was changed.
    func openOutboxRow(_ fields: Fields) async throws -> JSONValue {
        let row: String = try fields.text("row")
        let store: RunStore = try await servers.runs().store.first
        return .text(try? store.open(outboxRow: row))
    }

    func erasuresForOutbox(_ fields: Fields) async throws -> JSONValue {
        let runs: AgentRuns = try await servers.runs()
        let ages = try await runs.erasures(for: try fields.text("outbox"), after: try fields.texts("done"))
        return .object(ages.mapValues { JSONValue.number($0) })
    }
}
