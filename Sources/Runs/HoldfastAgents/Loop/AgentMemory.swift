/// What a thread remembers of its earlier runs.
public struct AgentMemory: Sendable, Hashable {
    /// The limit for earlier messages, estimated at four bytes a token. The last run always stays complete.
    public var tokens = 8000
    /// Whether the model summarises the messages above that limit. This costs one request at the end of such a run.
    public var isSummarized = false

    public init() {}
}
