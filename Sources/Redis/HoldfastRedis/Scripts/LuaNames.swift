/// The names that the text of a script may use behind a `$`. Each is replaced by plain Lua when the script is
/// assembled, so the server sees only strings and numbers.
///
/// | written | stands for | declared with |
/// |---|---|---|
/// | `$field.token` | a constant: `'hf_token'` | ``cases(_:of:)``, ``constants(_:_:)`` |
/// | `$arg.ttl`, `$arg.ttl(at)` | an element of a table: `ARGV[2]`, `ARGV[at + 2]` | ``list`` |
/// | `$#arg.ttl`, `$#arg.rest`, `$#arg` | its position, the position behind the list, the list's length | ``list`` |
/// | `$counter(place)`, `$key.job(id)` | a piece of code | ``macros(_:)``, ``group(_:_:)`` |
///
/// The text has three more forms:
///
/// - `$list(known: $field.data, $field.token)` stands for these fields, as for HMGET. From there on, `$known.token` is
///   `known[2]`.
/// - `$($#arg.rest - 2)` is a sum, which is computed at once.
/// - A `$` at the end of a line joins the next line to it.
package struct LuaNames: Sendable {
    struct Use {
        var prefix: String
        var member: String
        var isPosition: Bool
        var arguments: [String]
    }

    private typealias Table = @Sendable (Use) -> String?

    private let tables: [Table]
    /// For a name without its `$` and its arguments, what a reviewer must know about it.
    let notes: [String: String]

    private init(tables: [Table], notes: [String: String] = [:]) {
        self.tables = tables
        self.notes = notes
    }

    package static let none: LuaNames = LuaNames(tables: [])

    /// The names on the right hide those on the left.
    package static func + (left: LuaNames, right: LuaNames) -> LuaNames {
        LuaNames(
            tables: right.tables + left.tables,
            notes: right.notes.isEmpty ? left.notes : left.notes.merging(right.notes) { $1 })
    }

    /// Explains names in the legend of a ``ScriptListing``.
    package static func notes(_ notes: [String: String]) -> LuaNames { LuaNames(tables: [], notes: notes) }

    func meaning(of use: Use) -> String? {
        for table in tables {
            if let meaning = table(use) { return meaning }
        }
        return nil
    }

    /// Names with a common prefix. `meaning` gets the name behind the dot and its arguments, and returns nil for a use
    /// that it does not know.
    package static func group(
        _ prefix: String, _ meaning: @escaping @Sendable (_ member: String, _ arguments: [String]) -> String?
    ) -> LuaNames {
        LuaNames(tables: [{ $0.prefix == prefix && !$0.isPosition ? meaning($0.member, $0.arguments) : nil }])
    }

    package static func constants(_ prefix: String, _ values: [String: String]) -> LuaNames {
        group(prefix) { member, arguments in arguments.isEmpty ? values[member] : nil }
    }

    /// Each case stands for its raw value: a text in quotes, or a number.
    package static func cases<Case: RawRepresentable & CaseIterable>(_ prefix: String, of type: Case.Type) -> LuaNames {
        let values = Case.allCases.map { ("\($0)", ($0.rawValue as? String).map(quoted) ?? "\($0.rawValue)") }
        return constants(prefix, Dictionary(uniqueKeysWithValues: values))
    }

    /// Names the elements of a table. With `first` 0 they form a group whose position the text gives, as in
    /// `$job.id(at)`.
    package static func list(_ prefix: String, of table: String, from first: Int = 1, _ items: [String]) -> LuaNames {
        let meaning: Table = { use in
            guard use.prefix == prefix, use.arguments.count <= (use.isPosition ? 0 : 1) else { return nil }
            if use.isPosition, use.member.isEmpty { return "\(items.count)" }
            if use.isPosition, use.member == "rest" { return "\(first + items.count)" }
            guard let position = items.firstIndex(of: use.member).map({ $0 + first }) else { return nil }
            if use.isPosition { return "\(position)" }
            guard let offset = use.arguments.first else { return position == 0 ? nil : "\(table)[\(position)]" }
            return position == 0 ? "\(table)[\(offset)]" : "\(table)[\(offset) + \(position)]"
        }
        return LuaNames(tables: [meaning])
    }

    /// Pieces of code, in which `@1` and `@2` stand for the arguments. They may use other names.
    package static func macros(_ templates: [String: String]) -> LuaNames {
        let meaning: Table = { use in
            let name = use.member.isEmpty ? use.prefix : use.prefix + "." + use.member
            guard !use.isPosition, let template = templates[name] else { return nil }
            let parts = template.split(separator: "@", omittingEmptySubsequences: false)
            let numbers = parts.dropFirst().map { $0.first?.wholeNumberValue ?? 0 }
            guard numbers.max() ?? 0 == use.arguments.count else { return nil }
            let rest = zip(numbers, parts.dropFirst()).map { number, part -> String in
                number == 0 ? "@" + part : use.arguments[number - 1] + part.dropFirst()
            }
            return parts[0] + rest.joined()
        }
        return LuaNames(tables: [meaning])
    }

    /// A constant of ours as a string of Lua.
    package static func quoted(_ text: String) -> String {
        "'" + text.split(separator: "\t", omittingEmptySubsequences: false).joined(separator: "\\t") + "'"
    }
}
