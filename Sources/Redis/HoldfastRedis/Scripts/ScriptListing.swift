/// A whole script for a reviewer: its contract, its text with a comment before each fragment, and its names.
package struct ScriptListing {
    static let preface: String = """
        -- Each $name is replaced before the server gets the script, as the end of this text shows. $#list.name is a
        -- position, $(…) a sum, and $list(table: …) names the elements of a reply. A last $ joins two lines.
        """

    private var code: String = ""
    /// For each variable and function, the fragment that has defined it last.
    private var origins: [String: String] = [:]
    private var legend: [String] = []

    package static func text(of script: RedisScript) -> String {
        guard let whole = script.assembly else { return script.source }
        var listing = ScriptListing()
        listing.append(whole, indent: "")
        let head = ["-- The script \(script.name) of \(whole.place)."] + contract(of: script) + [preface]
        return (head + [listing.code] + listing.legend).joined(separator: "\n")
    }

    private static func contract(of script: RedisScript) -> [String] {
        var lines = script.contract.split(separator: "\n", omittingEmptySubsequences: false)
        if lines == [""] { return [] }
        if !lines.contains(where: { $0.hasPrefix("KEYS") || $0.hasPrefix("- KEYS") }) {
            lines.append("KEYS: none. The script makes its keys from the prefix, as the names at the end show.")
        }
        lines.append("No other command runs during the script. If it fails, the server does not undo its writes.")
        return ([""] + lines + [""]).map { $0.isEmpty ? "--" : "-- \($0)" }
    }

    private mutating func append(_ fragment: LuaFragment, indent: String) {
        for piece in fragment.text.pieces {
            switch piece {
            case .code(let text):
                code += text.split(separator: "\n", omittingEmptySubsequences: false).joined(separator: "\n" + indent)
            case .fragment(let inner):
                let depth = String(repeating: " ", count: lastLine.prefix { $0 == " " }.count)
                if depth != lastLine { code += "\n" + depth }
                code += header(of: inner).map { "-- \($0)\n\(depth)" }.joined()
                append(inner, indent: depth)
                for name in inner.defines { origins[name] = inner.place }
            }
        }
        explainNames(of: fragment)
    }

    private var lastLine: Substring {
        code[(code.lastIndex(of: "\n").map { code.index(after: $0) } ?? code.startIndex)...]
    }

    private func header(of fragment: LuaFragment) -> [String] {
        let needs = Dictionary(grouping: fragment.needs) { origins[$0] ?? "the code around it" }
        return [fragment.place]
            + needs.sorted { $0.key < $1.key }.map { "  needs \($0.value.joined(separator: ", ")) from \($0.key)" }
            + (fragment.defines.isEmpty ? [] : ["  defines \(fragment.defines.joined(separator: ", "))"])
    }

    /// A name such as `$arg.ttl` can mean another position in another fragment.
    private mutating func explainNames(of fragment: LuaFragment) {
        var expander = LuaExpander(fragment.names)
        let title = "\n-- The names in \(fragment.place):"
        guard !legend.contains(title), (try? expander.expand(fragment.text)) != nil, !expander.legend.isEmpty else {
            return
        }
        let lines = expander.legend.map { use in
            let words = "\(use.written) = \(use.code)".split(whereSeparator: \.isWhitespace)
            let note = fragment.names.notes[String(use.written.dropFirst().prefix { $0 != "(" })]
            return "--   " + words.joined(separator: " ") + (note.map { "\n--       \($0)" } ?? "")
        }
        legend += [title] + Set(lines).sorted()
    }
}
