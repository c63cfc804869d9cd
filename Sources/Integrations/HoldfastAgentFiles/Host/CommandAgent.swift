package import HoldfastAgents
package import HoldfastHTTP

/// The agent of `holdfast agent run`, as its options describe it. The description travels with the run, so that any
/// worker can go on with it. An API key does not: each process reads it from its own environment.
package struct CommandAgent: Codable, Hashable {
    package static let name: String = "ledger"

    package enum Source: Codable, Hashable {
        /// The script itself, since other processes may not see its file.
        case scripted(json: String)
        case served(ModelAddress)
    }

    var source: Source
    var ledger: String
    var instructions: String
    var maxTurns: Int
    /// Tools whose calls need a person's permission.
    var approvals: [String]

    package init(source: Source, ledger: String, instructions: String, maxTurns: Int, approvals: [String]) {
        (self.source, self.ledger, self.instructions) = (source, ledger, instructions)
        (self.maxTurns, self.approvals) = (maxTurns, approvals)
    }

    /// - Parameter key: Reads the API key in the variable of this name.
    /// - Throws: `ScriptError`, and what `key` throws.
    package func model(_ http: HTTPClient, key: (String?) throws -> APIKey?) throws -> any Model {
        switch source {
        case .scripted(let json): try ScriptedModel(json: json)
        case .served(let address): address.model(key: try key(address.keyVariable), client: http)
        }
    }
}
