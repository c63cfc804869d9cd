import HoldfastAgents

/// A tool's look-up as an agent file describes it: a request or a program that lists the effects of a call.
struct LookUpDescription: Codable, Sendable, Hashable {
    /// Stands for the call's key in the URL.
    static let keyName: String = "idempotency_key"

    var http: String?
    var headers: [String: String]?
    var command: [String]?
    /// The field of the answer that has the list, if the answer is not the list itself.
    var list: String?
    /// The status with which the server says "not found". With it, any other successful answer is the effect itself.
    var notFound: Int?
    var landsWithin: Span?
    var fences: Bool?
    var timeLimit: Span?

    enum CodingKeys: String, CodingKey {
        case http, headers, command, list, fences
        case notFound = "not_found"
        case landsWithin = "lands_within"
        case timeLimit = "time_limit"
    }

    /// The look-up as a tool that only reads, which tells what it needs of a worker.
    var reader: ToolDescription {
        ToolDescription(command: command, http: http, headers: headers, effect: "pure", timeLimit: timeLimit)
    }

    /// The rules with this look-up.
    func added(to rules: ToolRules, body: @escaping LookUp.Body) throws(ToolRules.Mistake) -> ToolRules {
        var fields: [String: JSONValue] = ["fences": .bool(fences ?? false)]
        fields["lands_within"] = landsWithin.map { .number($0.duration / .seconds(1)) }
        fields["timeout"] = timeLimit.map { .number($0.duration / .seconds(1)) }
        var rules: ToolRules = rules
        try rules.addLookUp(.object(fields), body: body)
        return rules
    }

    /// Reads what the request or the program has answered. Only an empty list means "not found".
    /// - Parameter key: The key that the request has asked for. A server may ignore a filter that it does not know, so
    ///   an entry counts only if it has that key.
    func answer(_ given: JSONValue, key: String?) -> LookUp.Answer {
        let listed: JSONValue? = list.map { given[$0] } ?? given
        guard let entries = listed?.array ?? (notFound != nil && list == nil && given.object != nil ? [given] : nil)
        else {
            return .uncertain("its answer has no list\(list.map { " '\($0)'" } ?? ""): \(given.text.prefix(500))")
        }
        guard let first = entries.first else { return .notFound }
        guard entries.count == 1 else {
            return .uncertain("it lists \(entries.count) entries: \(JSONValue.array(entries).text.prefix(500))")
        }
        if let key, !first.contains(text: key) {
            return .uncertain("the entry that it lists lacks the key \(key): \(first.text.prefix(500))")
        }
        return .found(first)
    }
}

extension ToolDescription {
    /// This tool, and its look-ups as tools.
    var withLookUps: [ToolDescription] {
        [self] + ([lookUp].compactMap(\.self) + (lookUps ?? [:]).sorted { $0.key < $1.key }.map(\.value)).map(\.reader)
    }
}

extension JSONValue {
    fileprivate func contains(text: String) -> Bool {
        string == text || (array ?? Array((object ?? [:]).values)).contains { $0.contains(text: text) }
    }
}
