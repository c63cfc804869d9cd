/// The declaration of a member, taken apart to see whether it does for those who were written for another.
struct Declaration: Equatable {
    struct Parameter: Equatable {
        /// The label and the type: `ttl: Duration`.
        var text: Substring
        /// Its default, if it has one.
        var value: Substring?
    }

    /// All before the parameters, or the whole where there are none: `static func held`.
    var head: Substring
    var parameters: [Parameter]?
    /// All behind them: ` async throws(LockError) -> HeldLocks`.
    var tail: Substring = ""

    init(_ text: some StringProtocol) {
        // It matters only to subclasses, and no class of ours is open.
        head = Substring(String(text).replacing("convenience init", with: "init"))
        guard head.contains(/\b(func|init|subscript)\b/), !head.hasPrefix("case "),
            let open = head.firstIndex(of: "("),
            let close = Self.places(in: head[open...], { $0 == ")" && $1 == 0 }).first
        else { return }
        let list = Self.split(head[head.index(after: open)..<close], at: ", ")
        parameters = list.map { parameter in
            let halves = Self.split(parameter, at: " = ")
            return Parameter(text: halves[0], value: halves.count > 1 ? halves[1] : nil)
        }
        tail = head[close...].dropFirst()
        head = head[..<open]
    }

    /// Whether every use of `released` compiles with `present`, and means the same. Beside what is equal these do:
    ///
    /// - a function with further parameters that have defaults, or with defaults where there were none;
    /// - a result that may be dropped;
    /// - a property that can also be set, or that is stored or computed now.
    static func serves(_ present: String, _ released: String) -> Bool {
        let discardable = "@discardableResult "
        let drops = present.hasPrefix(discardable) && !released.hasPrefix(discardable)
        let new = Declaration(drops ? present.dropFirst(discardable.count) : present[...])
        let old = Declaration(released)
        guard Access(new.head).serves(Access(old.head)), Access(new.tail).serves(Access(old.tail)) else { return false }
        guard let parameters = new.parameters, var rest = old.parameters?[...] else {
            return new.parameters == nil && old.parameters == nil
        }
        for parameter in parameters {
            if let next = rest.first, next.text == parameter.text, next.value == nil || next.value == parameter.value {
                rest.removeFirst()
            } else if parameter.value == nil {
                return false
            }
        }
        return rest.isEmpty
    }

    /// The possible uses of a property, or of a subscript's result.
    private struct Access {
        var text: String
        var isSettable = false

        init(_ declaration: Substring) {
            text = String(declaration)
            for (suffix, settable) in [(" { get }", false), (" { get set }", true)] where text.hasSuffix(suffix) {
                text.removeLast(suffix.count)
                isSettable = settable
                return
            }
            if let constant = text.firstRange(of: "let "),
                constant.lowerBound == text.startIndex || text.hasPrefix("static")
            {
                text.replaceSubrange(constant, with: "var ")
            } else {
                isSettable = text.contains("var ")
            }
        }

        func serves(_ released: Access) -> Bool { text == released.text && (isSettable || !released.isSettable) }
    }

    // ---- Text with brackets

    /// The places of the characters that are looked for.
    /// - Parameter isWanted: Told each character and the brackets that are open behind it.
    private static func places(
        in text: Substring, _ isWanted: (_ character: Character, _ depth: Int) -> Bool
    ) -> [Substring.Index] {
        var (depth, generics, isQuoted) = (0, 0, false)
        var before: Character = " "
        return text.indices.filter { index in
            let character = text[index]
            defer { before = character }
            if character == "\"" { isQuoted.toggle() }
            if isQuoted { return false }
            switch character {
            case "(", "[", "{": depth += 1
            case ")", "]", "}": depth -= 1
            // Not those of `1 << 20` and `->`.
            case "<" where before.isLetter: generics += 1
            case ">" where before != "-" && generics > 0: generics -= 1
            default: break
            }
            return isWanted(character, depth + generics)
        }
    }

    /// Cuts a text at a separator where no bracket is open.
    private static func split(_ text: Substring, at separator: String) -> [Substring] {
        if text.isEmpty { return [] }
        var (parts, start): ([Substring], Substring.Index) = ([], text.startIndex)
        for place in places(in: text, { $0 == separator.first && $1 == 0 }) where text[place...].hasPrefix(separator) {
            parts.append(text[start..<place])
            start = text.index(place, offsetBy: separator.count)
        }
        return parts + [text[start...]]
    }
}
