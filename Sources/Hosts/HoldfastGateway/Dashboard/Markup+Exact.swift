import HoldfastAgents

/// Shows values that a person approves: whole, and so that they cannot look like other values.
extension Markup {
    static func exact(_ value: JSONValue) -> Markup {
        switch value {
        case .object(let members) where !members.isEmpty:
            let rows: Markup = Markup(members.sorted { $0.key < $1.key }) { name, value in
                "<div><dt>\(exact(text: name))</dt><dd>\(exact(value))</dd></div>"
            }
            return "<dl class=\"values\">\(rows)</dl>"
        case .array(let elements) where !elements.isEmpty:
            return "<ol class=\"elements\">\(Markup(elements) { "<li>\(exact($0))</li>" })</ol>"
        case .string(let text) where !text.isEmpty: return exact(text: text)
        case .integer(let number) where number.magnitude >= 10_000:
            // It is hard to count zeros.
            return "\(number) <small>(\(Int(number).grouped))</small>"
        default: return "\(value.text)"
        }
    }

    /// The characters stand from left to right in their stored order. Only words of right-to-left scripts are turned,
    /// each in its place, so they stay readable and cannot carry digits with them.
    static func exact(text: String) -> Markup {
        var pieces: [Markup] = []
        var (run, isTurned): (String.UnicodeScalarView, Bool) = (String.UnicodeScalarView(), false)
        func flush() {
            if !run.isEmpty { pieces.append(isTurned ? "<bdi>\(String(run))</bdi>" : "\(String(run))") }
            run.removeAll()
        }
        var previous: Unicode.Scalar = " "
        for scalar in text.unicodeScalars {
            defer { previous = scalar }
            if isDisguise(scalar, after: previous) {
                flush()
                pieces.append("<mark>⟨U+\(String(scalar.value, radix: 16, uppercase: true))⟩</mark>")
                continue
            }
            let turns: Bool = isRightToLeft(scalar) || isTurned && scalar == " "
            if turns != isTurned { flush() }
            isTurned = turns
            run.append(scalar)
        }
        flush()
        return "<bdo dir=\"ltr\">\(Markup(pieces))</bdo>"
    }

    /// Whether a character is invisible, looks like a space, or is drawn over a digit.
    private static func isDisguise(_ scalar: Unicode.Scalar, after previous: Unicode.Scalar) -> Bool {
        if scalar == " " || scalar == "\n" { return false }
        if scalar.properties.isDefaultIgnorableCodePoint || scalar == "\u{2800}" { return true }
        switch scalar.properties.generalCategory {
        case .control, .format, .spaceSeparator, .lineSeparator, .paragraphSeparator, .privateUse, .unassigned:
            return true
        case .nonspacingMark, .enclosingMark: return !previous.properties.isAlphabetic
        default: return false
        }
    }

    /// Letters and their marks in the blocks that Unicode reserves for right-to-left scripts.
    private static func isRightToLeft(_ scalar: Unicode.Scalar) -> Bool {
        let blocks: [ClosedRange<UInt32>] = [0x590...0x8FF, 0xFB1D...0xFEFC, 0x10800...0x10FFF, 0x1E800...0x1EFFF]
        return scalar.properties.isAlphabetic && blocks.contains { $0.contains(scalar.value) }
    }
}
