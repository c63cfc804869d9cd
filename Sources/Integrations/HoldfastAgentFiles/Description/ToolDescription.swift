import HoldfastAgents
import HoldfastDocuments

/// A tool as an agent file describes it. One of the members that name its kind is there.
struct ToolDescription: Codable, Sendable, Hashable {
    var name: String?
    var description: String?
    /// The program and its arguments.
    var command: [String]?
    var http: String?
    var headers: [String: String]?
    /// Arguments that a request has in its query, whatever its method.
    var query: [String]?
    var styles: [String: QueryStyle]?
    /// The media type of a request's body, if it has one whatever its method.
    var bodyType: String?
    /// Arguments that are sent as headers.
    var headerArguments: [String]?
    /// The names in the body for arguments that have another one, because a parameter has the same.
    var bodyNames: [String: String]?
    /// The argument that is the whole body.
    var bodyArgument: String?
    var idempotencyKey: KeyPlacement?
    /// Arguments that the file sets, and not the model.
    var fixed: [String: String]?
    /// Whether all runs use one session of an MCP server.
    var shared: Bool?
    /// The command of an MCP server, or its URL alone.
    var mcp: [String]?
    /// A module with tools.
    var python: String?
    var processes: Int?
    var only: [String]?
    var effects: [String: String]?
    var trustsAnnotations: Bool?
    var refusals: [String]?
    var variables: [String]?
    var job: String?
    var queue: String?
    /// The name of a task.
    var celery: String?
    var broker: String?
    var results: String?
    var expires: Span?
    var brokerKeyPrefix: String?
    var resultKeyPrefix: String?
    var linksResult: Bool?
    var agent: String?
    /// The agent itself, if it has a file: one element.
    var described: [AgentDescription]?
    var takesOver: Bool?
    var ledger: String?
    var values: String?
    var locks: String?
    var jobs: [String]?
    /// The name of a collection.
    var documents: String?
    /// Where documents may be loaded from.
    var load: [String]?
    /// A namespace.
    var memory: String?
    var embeddings: ModelDescription?
    var library: String?

    var arguments: [String: JSONValue]?
    /// The order of the arguments. Nil if they are sorted.
    var layout: JSONLayout?
    var effect: String?
    var onUnknown: String?
    var onRepeat: String?
    var keyLifetime: Span?
    var lock: [String]?
    /// Lists of names. A set of tools has them by tool; see ``narrowed(to:)``.
    var reads: JSONValue?
    var writes: JSONValue?
    /// True, or a list of fields.
    var recheck: JSONValue?
    var mustRead: Bool?
    var commutative: JSONValue?
    var turn: Span?
    var ifMatch: Bool?
    var attempts: Int?
    var retry: RetryDescription?
    var lookUp: LookUpDescription?
    /// Those of a set, by tool.
    var lookUps: [String: LookUpDescription]?
    /// A word, the arguments that need permission, or the names of a set's tools.
    var approve: JSONValue?
    var approveWithin: Span?
    var approvers: Int?
    var starterMayApprove: Bool?
    var timeLimit: Span?

    enum CodingKeys: String, CodingKey {
        case name, description, command, http, headers, query, styles, mcp, only, effects, variables, job, queue,
            celery,
            broker, results, expires, agent, described, ledger, values, locks, jobs,
            documents, load, memory, embeddings, library
        case python, processes, commutative, refusals, layout
        case arguments, effect, lock, approve, approvers, fixed, shared, reads, writes, recheck, turn, attempts, retry
        case lookUp = "look_up"
        case lookUps = "look_ups"
        case mustRead = "must_read"
        case ifMatch = "if_match"
        case headerArguments = "header_arguments"
        case bodyNames = "body_names"
        case bodyArgument = "body_argument"
        case idempotencyKey = "idempotency_key"
        case brokerKeyPrefix = "global_keyprefix"
        case resultKeyPrefix = "results_keyprefix"
        case linksResult = "link_result"
        case bodyType = "body_type"
        case takesOver = "takes_over"
        case trustsAnnotations = "trust_annotations"
        case onUnknown = "on_unknown"
        case onRepeat = "on_repeat"
        case keyLifetime = "key_lifetime"
        case approveWithin = "approve_within"
        case starterMayApprove = "starter_may_approve"
        case timeLimit = "time_limit"
    }

    /// Whether the tools of this set are known only when a program or a server has listed them.
    var isListedLater: Bool { mcp != nil || python != nil }

    /// The names that the model sees.
    var names: [String] {
        if ledger != nil { return ["accounts", "balance", "transfer"] }
        if values != nil { return ["read_value", "write_value"] }
        if locks != nil { return ["lock_holder"] }
        if jobs != nil { return ["count_jobs", "show_job"] }
        if let documents { return DocumentTools.names(for: documents, loads: load?.isEmpty == false) }
        if memory != nil { return MemoryTools.names }
        return name.map { [$0] } ?? []
    }

    /// - Throws: `ArgumentSchema.Mistake`
    func parameters() throws(ArgumentSchema.Mistake) -> JSONSchema {
        try ArgumentSchema.object(arguments ?? [:], layout: layout)
    }

    /// The tools of a set that need permission.
    var askedNames: [String] { (approve?.array ?? []).compactMap(\.string) }
}
