import HTTPTypes
import HoldfastAgents
import HoldfastRuntime

/// A filter in a query, in a form, and in a body.
extension RunFilter {
    /// The members that every list of runs takes, beside its states.
    static let properties: [JSONSchema.Property] = [
        .optional("q", .string(length: 1...300, description: "An id, NAME=VALUE, a label's value, or any name below.")),
        .optional("agent", .string(length: 1...200)), .optional("thread", .string(length: 1...200)),
        .optional("parent", .string(length: 1...200, description: "The run that started them.")),
        .optional("startedBy", .string(length: 1...200)),
        // With every member at its longest, the encoded query must still fit into the head of a request.
        .optional("label", .string(length: 1...1000, description: "NAME=VALUE. Separate several with commas.")),
        .optional("failure", .string(length: 1...40, description: "`key` of one of /v1/failures.")),
        .optional("since", .string(length: 1...40, description: "Changed at or after this day or time (RFC 3339).")),
        .optional("until", .string(length: 1...40, description: "Changed before this day or time.")),
    ]

    static let parameters: [Endpoint.Parameter] = properties.map { .init(name: $0.name, schema: $0.schema) }

    /// - Parameter member: Reads a member. An empty one counts as missing, because forms send all their fields.
    init(statuses: Set<RunStatus> = [], reading member: (String) -> String?) throws {
        func given(_ name: String) -> String? { member(name).flatMap { $0.isEmpty ? nil : $0 } }
        func time(_ name: String) throws(Refusal) -> WallTime? {
            guard let text = given(name) else { return nil }
            if let time = WallTime(rfc3339: text) { return time }
            throw Refusal(.badRequest, "invalid", "\(name): must be a day or a time, such as 2026-01-31T09:30:00Z")
        }
        self.init()
        self.statuses = statuses
        agents = given("agent").map { [$0] } ?? []
        (text, thread, parent) = (given("q"), given("thread"), given("parent"))
        (startedBy, failure) = (given("startedBy"), given("failure"))
        labels = try RunLabels.parse((given("label") ?? "").split(separator: ",").map(String.init))
        (since, until) = (try time("since"), try time("until"))
    }
}
