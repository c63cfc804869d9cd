/// Which calls of a tool need a person's permission. Only durable runs can wait for a person. Other runs refuse such
/// calls.
public struct ToolApproval: Sendable {
    /// How long a person may take to answer. After that the call is denied. Nil sets no limit.
    public var expires: Duration?
    /// How many different people must approve.
    public var approvers: Int = 1
    /// Whether the person who started the run may not approve, also on the command line.
    public var excludesStarter: Bool = false
    /// Whether that person may approve with a token of the gateway, or through a program that names them.
    public var admitsStarter: Bool = false
    /// Whether no call needs permission, whatever its arguments are.
    package private(set) var isNever = false
    private var rule: @Sendable (JSONValue) -> Bool

    /// - Parameter rule: Whether a call with these arguments needs permission.
    public init(expires: Duration? = nil, when rule: @escaping @Sendable (JSONValue) -> Bool) {
        self.expires = expires
        self.rule = rule
    }

    public static let never: ToolApproval = {
        var approval = ToolApproval { _ in false }
        approval.isNever = true
        return approval
    }()
    public static let always = ToolApproval { _ in true }

    /// Asks for permission when each of these arguments fits its schema, for example
    /// `.when(["cents": .integer(10_000...Int64.max)])`. A missing or null argument fits, as it may get any value.
    public static func when(_ arguments: [String: JSONSchema], expires: Duration? = nil) -> ToolApproval {
        ToolApproval(expires: expires) { call in
            arguments.allSatisfy { name, schema in
                guard let value = call[name], value != .null else { return true }
                return (try? schema.checked(value)) != nil
            }
        }
    }

    package func isNeeded(for arguments: JSONValue) -> Bool { rule(arguments) }

    func fixing(_ fixed: [String: JSONValue]) -> ToolApproval {
        var approval: ToolApproval = self
        approval.rule = { [rule] in rule(.object(($0.object ?? [:]).merging(fixed) { $1 })) }
        return approval
    }
}
