/// Writes the parts of Word's equations on one line, as in `√[3](x^(2))`. Empty parts are left out.
struct WordEquation {
    private struct Part {
        let name: String
        let signs: (opening: String, closing: String)
        var hasText: Bool = false
    }

    private var parts: [Part] = []
    /// Binomial coefficients are fractions without a bar.
    private var hasBar: Bool = true

    mutating func begin(_ tag: XMLMarkup.Tag) {
        let signs: (String, String)
        switch tag.name {
        case "type": return hasBar = tag["val"] != "noBar"
        case "num": signs = ("(", hasBar ? ")/" : ") over ")
        case "den": signs = ("(", ")")
        case "sup": signs = ("^(", ")")
        case "rad": signs = ("√", "")
        case "deg": signs = ("[", "]")
        case "e": signs = parts.last?.name == "rad" ? ("(", ")") : ("", "")
        case "f": return hasBar = true
        default: return
        }
        parts.append(Part(name: tag.name, signs: signs))
    }

    /// The signs that stand before the next text.
    mutating func opening() -> String {
        var signs: String = ""
        for index in parts.indices.suffix(from: parts.lastIndex(where: \.hasText).map { $0 + 1 } ?? 0) {
            signs += parts[index].signs.opening
            parts[index].hasText = true
        }
        return signs
    }

    /// The signs at the end of an element.
    mutating func end(_ name: String) -> String {
        guard parts.last?.name == name, let part = parts.popLast(), part.hasText else { return "" }
        return part.signs.closing
    }
}
