import HoldfastAgentFiles
import HoldfastAgents
import HoldfastChaos
import HoldfastYAML

extension Race {
    /// Reads `race`, `data` and `patience`; nil for a file without a race.
    init?(_ fields: inout FieldReader) throws(ChaosError) {
        var tasks: [Assignment] = []
        for var entry in try fields.records("race") { tasks.append(try Assignment(&entry)) }
        let (data, patience): (FileNode?, Duration?) = (fields.node("data"), try fields.limit("patience"))
        guard fields.node("race") != nil else {
            guard data != nil || patience != nil else { return nil }
            throw fields.complaint(data == nil ? "patience" : "data", Self.advice)
        }
        guard tasks.count == 2 else { throw fields.complaint("race", "list two tasks, not \(tasks.count)") }
        guard tasks[0].calls.isEmpty == tasks[1].calls.isEmpty else {
            throw fields.complaint("race", "give both tasks their calls, or neither if the program has no model")
        }
        guard let records = (data?.json ?? [:]).object,
            records.values.allSatisfy({ $0.object != nil || $0.array != nil })
        else {
            throw fields.complaint(
                "data", "give each record a name and its fields, or a list: {/accounts/ann: {cents: 100}, /refunds: []}"
            )
        }
        self.init(a: tasks[0], b: tasks[1], data: records)
        self.patience = patience ?? self.patience
    }

    static let advice: String = "applies only to a race; add two tasks under 'race', or delete this field"
}

extension Race.Assignment {
    fileprivate init(_ fields: inout FieldReader) throws(ChaosError) {
        let text: String? = try fields.text("task")
        var calls: [Race.Call] = []
        for var entry in try fields.records("calls") { calls.append(try Race.Call(&entry)) }
        try fields.finish()
        guard let text, !text.isEmpty else {
            throw fields.complaint("task", "is missing; write what the program is asked to do: Refund order 7.")
        }
        self.init(text: text, calls: calls)
    }
}

extension Race.Call {
    fileprivate init(_ fields: inout FieldReader) throws(ChaosError) {
        let (read, write): (String?, String?) = (try fields.text("read"), try fields.text("write"))
        guard let tool = read ?? write, read == nil || write == nil else {
            throw fields.complaint("read", "name the tool of the call, either as read: get_order or as write: refund")
        }
        self.init(tool: tool, isWrite: write != nil, name: tool)
        arguments = try fields.templates("with").map(JSONValue.object) ?? [:]
        condition = try fields.condition()
        if !isWrite {
            name = try fields.text("as") ?? tool
            form = try fields.template("result")
        }
        try fields.finish()
    }
}

extension Route.State {
    init(_ fields: inout FieldReader, isEffect: Bool) throws(ChaosError) {
        self.init(record: try fields.template("record"))
        guard isEffect else { return }
        sets = try fields.templates("sets")
        condition = try fields.condition()
        version = try fields.text("version")
        if let version, ["", "true", "false", "yes", "no", "etag"].contains(version.lowercased()) {
            throw fields.complaint("version", "write If-Match, or name the field of the request that has the version")
        }
    }

    /// A field that is set; nil if there is none.
    var givenField: String? {
        [("record", record != nil), ("sets", sets != nil), ("version", version != nil), ("if", condition != nil)]
            .first(where: \.1)?.0
    }
}

extension FieldReader {
    private static let quotesAdvice: String = "put a value that begins with { in quotes, as in \"{cents}\""

    fileprivate mutating func template(_ field: String) throws(ChaosError) -> Template? {
        guard let node = node(field) else { return nil }
        guard let text = node.text else { throw complaint(field, "a text is expected; \(Self.quotesAdvice)") }
        return Template(text)
    }

    fileprivate mutating func templates(_ field: String) throws(ChaosError) -> [String: JSONValue]? {
        guard let node = node(field) else { return nil }
        guard let members = node.json.object else { throw complaint(field, "names with values are expected: {id: 7}") }
        // YAML takes {cents} without quotes for a mapping with an empty value.
        if let name = node.names.first(where: { node[$0]?.names.count == 1 && node[$0]?.hasEmptyMember == true }) {
            throw complaint(field, "\(name): \(Self.quotesAdvice)")
        }
        return members
    }

    fileprivate mutating func condition() throws(ChaosError) -> Condition? {
        let (positive, negative): (Template?, Template?) = (try template("if"), try template("unless"))
        guard let text = (positive ?? negative)?.source else { return nil }
        guard positive == nil || negative == nil else { throw complaint("unless", "give either if or unless") }
        guard let condition = Condition(text, isNegated: positive == nil) else {
            throw complaint(
                positive == nil ? "unless" : "if",
                "a name such as \"{refunded}\" is expected, or one comparison such as \"{cents} >= 30\", with ==, !=, "
                    + "<, <=, > or >=")
        }
        return condition
    }
}

extension FileNode {
    fileprivate var hasEmptyMember: Bool { names.contains { self[$0]?.text == "" && self[$0]?.json == .null } }
}
