import HoldfastAgents

/// How to repeat a read. In its tag this follows the digest of the result.
///
/// It has the fields of Python's `StrictRead`, because a child in one language inherits the reads of a parent in the
/// other. Each language repeats only its own.
struct StrictRead {
    private static let prefix: String = "strict\t"

    /// The value of `holdfast.identity()`.
    let database: String
    let tool: String
    let input: JSONValue

    init(database: String, tool: String, input: JSONValue) {
        self.database = database
        self.tool = tool
        self.input = input
    }

    /// Nil if Python has made the read, or if the engine has masked a secret in it.
    init?(tag: String) {
        let fields: JSONValue = Self.fields(of: tag)
        guard let database = fields["database"]?.string, let tool = fields["tool"]?.string,
            let input = fields["arguments"]?["input"], fields["check"]?.string == "swift \(input.digest)"
        else { return nil }
        self.init(database: database, tool: tool, input: input)
    }

    /// The strict tags among those of a write's author.
    static func tags(of step: ToolContext) -> [String: String] {
        Dictionary(step.expectedTags.joined().filter { $0.key.hasPrefix(prefix) }.map { ($0.key, $0.value) }) { $1 }
    }

    static func database(of tag: String) -> String? { fields(of: tag)["database"]?.string }

    /// The same tag for another result.
    static func tag(_ tag: String, withResult digest: String) -> String { digest + tag.drop { $0 != " " } }

    /// People and models see only what follows the last tab.
    func name(isBrowsing: Bool) -> String {
        let arguments: [String] =
            input.object?.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.text)" } ?? [input.text]
        let prefix: String = isBrowsing ? StrictRule.browsingPrefix : Self.prefix
        return "\(prefix)\(id)\t\(tool)(\(arguments.joined(separator: ", ").prefix(150)))"
    }

    func tag(withResult digest: String) -> String {
        let fields: JSONValue = [
            "id": .string(id), "database": .string(database), "tool": .string(tool), "arguments": ["input": input],
            "check": .string("swift \(input.digest)"), "run": .null, "is_direct": true,
        ]
        return "\(digest) \(fields.text)"
    }

    private var id: String { JSONValue.array([.string(database), .string(tool), input]).digest }

    private static func fields(of tag: String) -> JSONValue {
        (try? JSONValue(text: String(tag.drop { $0 != " " }))) ?? .null
    }
}
