/// A piece of HTML. What is written in the program is markup; every value that is inserted becomes text.
///
///     let row: Markup = "<td>\(run.input)</td>"
struct Markup: Sendable, ExpressibleByStringInterpolation {
    let html: String

    init(stringLiteral value: String) { html = value }

    init(stringInterpolation: StringInterpolation) { html = stringInterpolation.html }

    /// Several pieces, one after the other.
    init(_ pieces: [Markup]) { html = pieces.map(\.html).joined() }

    /// A piece for each element.
    init<Element>(_ elements: some Sequence<Element>, _ piece: (Element) throws -> Markup) rethrows {
        html = try elements.map { try piece($0).html }.joined()
    }

    struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var html = ""

        init(literalCapacity: Int, interpolationCount: Int) {}

        mutating func appendLiteral(_ literal: String) { html += literal }

        mutating func appendInterpolation(_ markup: Markup) { html += markup.html }

        mutating func appendInterpolation(_ value: some CustomStringConvertible) {
            html += Markup.escape(value.description)
        }
    }

    /// JSON that a form sends back. Invisible characters are written as JSON's escapes, so that they return unchanged.
    static func editable(json: String) -> Markup {
        let parts = json.unicodeScalars.map { scalar in
            guard scalar != "\n", isInvisible(scalar) || scalar.properties.isDefaultIgnorableCodePoint else {
                return String(scalar)
            }
            return scalar.utf16.map { "\\u" + String(0x10000 + Int($0), radix: 16).dropFirst() }.joined()
        }
        return "\(parts.joined())"
    }

    /// Characters that would end the text or an attribute are escaped. Characters that would hide text or change its
    /// order are shown by their numbers, so that a person sees what a program gets.
    private static func escape(_ text: String) -> String {
        var escaped = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\"": escaped += "&quot;"
            case "'": escaped += "&#39;"
            case "\n", "\t": escaped.unicodeScalars.append(scalar)
            case _ where isInvisible(scalar): escaped += "⟨U+\(String(scalar.value, radix: 16, uppercase: true))⟩"
            default: escaped.unicodeScalars.append(scalar)
            }
        }
        return escaped
    }

    private static func isInvisible(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator: true
        // Emoji and some scripts are joined with these two.
        case .format: scalar != "\u{200D}" && scalar != "\u{200C}"
        default: false
        }
    }
}
