/// Why a run has no result.
public struct AgentError: Error, Sendable, CustomStringConvertible {
    public enum Kind: Sendable, Hashable {
        case model(ModelError)
        case cancelled
        /// The run id does not have 1 to 200 bytes.
        case badRunID(String)
    }

    public var kind: Kind
    /// The turns before the error, with the calls whose outcome is unknown.
    public var steps: [AgentStep]

    public var description: String {
        switch kind {
        case .model(let error): "\(error)"
        case .cancelled: "the run was cancelled"
        case .badRunID(let id): "run id \(String(reflecting: id)) refused: give 1 to \(RunNames.longestID) bytes"
        }
    }
}
