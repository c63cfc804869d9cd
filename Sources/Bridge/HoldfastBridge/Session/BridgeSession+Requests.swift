import HoldfastAgents
import HoldfastWorkflows

/// What a client learns from a run's code. Each reply is null if the run has said nothing in time.
extension BridgeSession {
    func awaitValue(_ fields: Fields) async throws -> JSONValue {
        let value: JSONValue? = try await servers.runs().value(
            try fields.text("name"), of: try fields.text("run"), patience: try fields.patience())
        return value.map { ["value": $0] } ?? .null
    }

    func sendRequest(_ fields: Fields) async throws -> JSONValue {
        try await servers.runs().request(
            try fields.text("name"), fields["data"] ?? .null, to: try fields.text("run"),
            key: try fields.optionalText("key"), patience: try fields.patience(), by: person)?.json ?? .null
    }
}

extension Fields {
    fileprivate func patience() throws(BridgeError) -> Duration { try span("timeout") ?? .seconds(1e9) }
}
