/// Replaces the ``LuaNames`` in a text. It works on bytes, because each process assembles its scripts when it starts.
struct LuaExpander {
    struct Failure: Error, Equatable { var description: String }

    private typealias Bytes = ArraySlice<UInt8>

    private let names: LuaNames
    /// The lists that the text has declared so far.
    private(set) var lists: LuaNames = .none
    /// Each name that the text itself has used, with its code.
    private(set) var legend: [(written: String, code: String)] = []
    /// The code of each name since the last list was declared.
    private var uses: [String: String] = [:]
    private var depth: Int = 0

    init(_ names: LuaNames) { self.names = names }

    mutating func expand(_ text: LuaText) throws(Failure) -> String {
        var source = ""
        for piece in text.pieces {
            switch piece {
            case .code(let code): source += try expand(Bytes(code.utf8))
            case .fragment(let fragment):
                source += fragment.source
                lists = lists + fragment.lists
                uses = [:]
            }
        }
        return source
    }

    private mutating func expand(_ code: Bytes) throws(Failure) -> String {
        var source = ""
        var rest = code
        while let sign = rest.index(of: "$") {
            source += rest[..<sign].text
            rest = rest[(sign + 1)...]
            if rest.take("\n") {
                rest = rest.drop { $0 == UInt8(ascii: " ") }
            } else if rest.take("(") {
                source += try sum(rest.takeArguments())
            } else if rest.first?.isLetter == true || rest.first == UInt8(ascii: "#") {
                source += try expandName(&rest, in: code[sign...])
            } else {
                // This is the end of a pattern of Lua.
                source += "$"
            }
        }
        return source + rest.text
    }

    /// - Parameter written: The text from the `$` on.
    private mutating func expandName(_ rest: inout Bytes, in written: Bytes) throws(Failure) -> String {
        let isPosition = rest.take("#")
        let prefix = rest.takeWord()
        let member = rest.dropFirst().first?.isLetter == true && rest.take(".") ? rest.takeWord() : ""
        let inner = rest.take("(") ? try rest.takeArguments() : []
        if prefix == "list" { return try declareList(inner) }

        let name = written[written.startIndex..<rest.startIndex].text
        if let code = uses[name] {
            if depth == 0 { legend.append((name, code)) }
            return code
        }
        depth += 1
        defer { depth -= 1 }
        var use = LuaNames.Use(prefix: prefix, member: member, isPosition: isPosition, arguments: [])
        for argument in inner.splitAtCommas() { use.arguments.append(try expand(argument)) }
        guard let meaning = lists.meaning(of: use) ?? names.meaning(of: use) else {
            throw Failure(description: "\(name) is not declared, or takes other arguments")
        }
        let code = try expand(Bytes(meaning.utf8))
        uses[name] = code
        if depth == 1 { legend.append((name, code)) }
        return code
    }

    private mutating func declareList(_ declaration: Bytes) throws(Failure) -> String {
        var fields = declaration
        let table = fields.takeWord()
        guard fields.take(":"), fields.take(" ") else { throw Failure(description: "write $list(table: field, …)") }
        let members = fields.splitAtCommas().map { field in
            field.drop { $0 != UInt8(ascii: ".") }.dropFirst().prefix(while: \.isLetter).text
        }
        lists = lists + .list(table, of: table, members)
        uses = [:]
        return try expand(fields)
    }

    private mutating func sum(_ terms: Bytes) throws(Failure) -> String {
        var total = 0
        var sign = 1
        for word in try expand(terms).split(separator: " ") {
            if let number = Int(word) {
                total += sign * number
            } else if word == "+" || word == "-" {
                sign = word == "+" ? 1 : -1
            } else {
                throw Failure(description: "$(\(terms.text)) is no sum of numbers")
            }
        }
        return "\(total)"
    }
}

extension UInt8 {
    fileprivate var isLetter: Bool { self | 0x20 >= UInt8(ascii: "a") && self | 0x20 <= UInt8(ascii: "z") }

    /// How the byte changes the depth of parentheses.
    fileprivate var nesting: Int { self == UInt8(ascii: "(") ? 1 : self == UInt8(ascii: ")") ? -1 : 0 }
}

extension ArraySlice<UInt8> {
    fileprivate var text: String { withUnsafeBufferPointer { String(decoding: $0, as: UTF8.self) } }

    /// Without optimisation, `firstIndex(of:)` would slow down each start.
    fileprivate func index(of character: Unicode.Scalar) -> Int? {
        withUnsafeBytes { bytes in
            let wanted = UInt8(ascii: character)
            var offset = 0
            while offset < bytes.count, bytes[offset] != wanted { offset += 1 }
            return offset < bytes.count ? startIndex + offset : nil
        }
    }

    fileprivate mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard startIndex < endIndex, self[startIndex] == UInt8(ascii: character) else { return false }
        self = self[startIndex + 1..<endIndex]
        return true
    }

    fileprivate mutating func takeWord() -> String {
        var end = startIndex
        while end < endIndex, self[end].isLetter { end += 1 }
        defer { self = self[end..<endIndex] }
        return self[startIndex..<end].text
    }

    /// Takes all up to the parenthesis that closes the one before.
    fileprivate mutating func takeArguments() throws(LuaExpander.Failure) -> Self {
        var depth = 1
        let inner = prefix {
            depth += $0.nesting
            return depth > 0
        }
        guard depth == 0 else { throw .init(description: "a parenthesis before '\(prefix(40).text)' is not closed") }
        removeFirst(inner.count + 1)
        return inner
    }

    /// Leaves the commas in parentheses alone, and drops the white space behind the others.
    fileprivate func splitAtCommas() -> [Self] {
        var depth = 0
        let parts = split {
            depth += $0.nesting
            return depth == 0 && $0 == UInt8(ascii: ",")
        }
        return parts.map { $0.drop { $0 <= UInt8(ascii: " ") } }
    }
}
