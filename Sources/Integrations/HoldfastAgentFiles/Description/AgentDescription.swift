package import HoldfastAgents

/// An agent as its file describes it, complete: a run carries it, so that any worker can go on with exactly what the
/// run began with. Secrets do not travel, only the names of the variables that hold them.
package struct AgentDescription: Codable, Sendable, Hashable {
    package var name: String
    package var description: String?
    var model: ModelDescription
    var fallback: [ModelDescription]?
    var instructions: String?
    var context: [String]?
    var secrets: [String]?
    var concurrency: ConcurrencyDescription?
    var retention: RetentionDescription?
    var schedule: ScheduleDescription?
    var tools: [ToolDescription]?
    var limits: LimitsDescription?
    var price: PriceDescription?
    var conversation: ConversationDescription?
    var answer: [String: JSONValue]?
    /// The order of the answer's fields. Nil if they are sorted.
    var layout: JSONLayout?
    /// The folder of the file, where its programs run.
    var directory: String
    /// The name of the file in its folder.
    package var file: String

    /// What a run's settings hold for an agent of a file.
    private static let member = "agent_file"

    /// For `RunRequest.settings`.
    package func settings() throws -> JSONValue { [Self.member: try JSONValue(encoding: self)] }

    /// - Parameter settings: Of a run.
    /// - Returns: nil if the run was not started with an agent file.
    /// - Throws: `DecodingError` for a description that this version cannot read.
    package init?(settings: JSONValue) throws {
        guard let json = settings[Self.member] else { return nil }
        self = try json.decoded()
    }

    /// The file itself.
    package var path: String { directory.hasSuffix("/") ? directory + file : "\(directory)/\(file)" }

    /// The names under which the model knows its tools.
    package var toolNames: [String] { (tools ?? []).flatMap(\.names) }

    /// Whether it has tools that start runs of other agents, which workers execute.
    package var asksOthers: Bool { (tools ?? []).contains { $0.agent != nil } }

    /// The names that its runs must have in their context.
    package var contextNames: RunContext.Names { RunContext.Names(values: context ?? [], secrets: secrets ?? []) }

    /// The model, and those to fall back on.
    var models: [ModelDescription] { [model] + (fallback ?? []) }

    /// Replaces the model, and those to fall back on, by a scripted one.
    package mutating func useScript(_ json: String) { (model, fallback) = (ModelDescription(script: json), nil) }

    /// Replaces the model.
    package mutating func useModel(_ address: ModelAddress) { model = ModelDescription(address) }

    /// Replaces the time that the model may be silent.
    package mutating func useModelTimeout(_ timeout: Duration) { model.timeout = Span(timeout) }

    /// What a new run does while its conversation has an active one.
    package var threadPolicy: AgentRuns.ThreadPolicy {
        conversation?.onConflict.flatMap(AgentRuns.ThreadPolicy.init(rawValue:)) ?? .reject
    }
}

struct ModelDescription: Codable, Sendable, Hashable {
    var name: String?
    var baseURL: String?
    var keyVariable: String?
    /// Nil for chat completions.
    var api: ModelAPI?
    var stream: Bool?
    /// The longest silence of the server.
    var timeout: Span?
    /// More members of each request.
    var options: [String: JSONValue]?
    /// A scripted model: the script itself, since other processes may not see its file.
    var script: String?
    var requestsPerMinute: Int?

    enum CodingKeys: String, CodingKey {
        case name, api, stream, timeout, options, script
        case baseURL = "base_url"
        case keyVariable = "api_key_env"
        case requestsPerMinute = "requests_per_minute"
    }
}

extension ModelDescription {
    init(_ address: ModelAddress) {
        self.init(
            name: address.name, baseURL: address.baseURL, keyVariable: address.keyVariable, api: address.api,
            stream: address.streams, timeout: address.timeout.flatMap { Span($0) }, options: address.options)
    }

    var address: ModelAddress {
        var address = ModelAddress(api ?? .chatCompletions, name ?? "", baseURL: baseURL, keyVariable: keyVariable)
        address.streams = stream
        address.timeout = timeout?.duration
        address.options = options
        return address
    }
}

struct LimitsDescription: Codable, Sendable, Hashable {
    var turns: Int?
    var toolCalls: Int?
    var parallelCalls: Int?
    var time: Span?
    var tokens: Int?
    var cost: Double?
    var totalToolCalls: Int?
    var children: Int?
    var depth: Int?

    enum CodingKeys: String, CodingKey {
        case turns, time, tokens, cost, children, depth
        case totalToolCalls = "total_tool_calls"
        case toolCalls = "tool_calls"
        case parallelCalls = "parallel_calls"
    }

    var limits: AgentLimits {
        var limits = AgentLimits()
        limits.turns = turns ?? limits.turns
        limits.toolCalls = toolCalls ?? limits.toolCalls
        limits.parallelCalls = parallelCalls ?? limits.parallelCalls
        limits.time = time?.duration ?? limits.time
        limits.tokens = tokens
        limits.cost = cost
        limits.totalToolCalls = totalToolCalls ?? limits.totalToolCalls
        limits.children = children ?? limits.children
        limits.depth = depth ?? limits.depth
        return limits
    }
}

struct PriceDescription: Codable, Sendable, Hashable {
    var input: Double
    var output: Double
    var cacheRead: Double?
    var cacheWrite: Double?

    enum CodingKeys: String, CodingKey {
        case input, output
        case cacheRead = "cache_read"
        case cacheWrite = "cache_write"
    }
}

struct ConcurrencyDescription: Codable, Sendable, Hashable {
    var runs: Int?
    var per: [String: Int]?
}

struct RetentionDescription: Codable, Sendable, Hashable {
    var age: Span?
    var runs: Int?
}

struct ConversationDescription: Codable, Sendable, Hashable {
    var onConflict: String?
    var memoryTokens: Int?
    var summarize: Bool?

    enum CodingKeys: String, CodingKey {
        case summarize
        case onConflict = "on_conflict"
        case memoryTokens = "memory_tokens"
    }
}
