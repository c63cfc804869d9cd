/// The keywords and names of a statement in lower case, without its comments, texts and quoted names.
///
/// The words between dollar quotes count, because they are usually the body of a `DO` block.
struct SQLWords {
    private static let lockFunctions: [String] = ["pg_advisory_", "pg_try_advisory_"]

    private var words: [String] = []

    init(_ text: String) {
        var rest = ArraySlice(text.utf8)
        while let first = rest.first {
            let word: ArraySlice<String.UTF8View.Element> = rest.prefix(while: Self.belongsToWord)
            if !word.isEmpty {
                rest.removeFirst(word.count)
                words.append(String(decoding: word, as: UTF8.self).lowercased())
                if words.last == "e", rest.first == UInt8(ascii: "'") { Self.skipQuoted(&rest, hasEscapes: true) }
            } else if "'\"".utf8.contains(first) {
                Self.skipQuoted(&rest, hasEscapes: false)
            } else if rest.starts(with: "--".utf8) {
                rest = rest.drop { !"\r\n".utf8.contains($0) }
            } else if rest.starts(with: "/*".utf8) {
                Self.skipComment(&rest)
            } else {
                rest.removeFirst()
            }
        }
    }

    /// Inside a transaction block, no function or procedure can do that, so the first words tell.
    var endsTransaction: Bool {
        switch words.first {
        case "commit", "end", "abort": true
        case "rollback": !words.prefix(3).contains("to")
        default: words.starts(with: ["prepare", "transaction"])
        }
    }

    /// `pg_locks` shows the same for a locking clause as for the check of a foreign key, so only the text tells.
    var takesLocks: Bool {
        let hasClause: Bool = zip(words, words.dropFirst()).contains { first, second in
            ["for", "key"].contains(first) && ["update", "share"].contains(second)
        }
        return hasClause || words.first == "lock" || calls("xact_lock") || takesSessionLock
    }

    var takesSessionLock: Bool { calls("lock") }

    private func calls(_ function: String) -> Bool {
        words.contains { word in Self.lockFunctions.contains { word.hasPrefix($0 + function) } }
    }

    private static func belongsToWord(_ byte: UInt8) -> Bool {
        let character = Character(Unicode.Scalar(byte))
        return !character.isASCII || character.isLetter || character.isNumber || character == "_"
    }

    private static func skipQuoted(_ rest: inout ArraySlice<UInt8>, hasEscapes: Bool) {
        let quote: UInt8 = rest.removeFirst()
        while let byte = rest.popFirst() {
            if byte == quote, rest.first != quote { return }
            if byte == quote || hasEscapes && byte == UInt8(ascii: "\\") { rest = rest.dropFirst() }
        }
    }

    /// PostgreSQL's comments nest.
    private static func skipComment(_ rest: inout ArraySlice<UInt8>) {
        var depth: Int = 0
        repeat {
            let change: Int = rest.starts(with: "/*".utf8) ? 1 : rest.starts(with: "*/".utf8) ? -1 : 0
            depth += change
            rest = rest.dropFirst(change == 0 ? 1 : 2)
        } while depth > 0 && !rest.isEmpty
    }
}
