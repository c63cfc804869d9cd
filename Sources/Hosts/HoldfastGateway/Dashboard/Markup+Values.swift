import Foundation
import HoldfastAgents
import HoldfastRuntime

/// How values look on all pages.
extension Markup {
    /// A long text is cut. `rest` says where the whole text is.
    static func cut(_ text: String, to limit: Int = 2000, rest: Markup = "") -> Markup {
        let end = text.unicodeScalars.index(text.startIndex, offsetBy: limit, limitedBy: text.endIndex) ?? text.endIndex
        guard end < text.endIndex else { return "\(text)" }
        return "\(String(text.unicodeScalars[..<end]))… \(rest)"
    }

    /// The labels of a run. Each leads to the runs that have it.
    static func labels(_ labels: [String: String]) -> Markup {
        Markup(labels.sorted { $0.key < $1.key }) { name, value in
            "<a class=\"tag\" href=\"/runs?q=\("\(name)=\(value)".pathPart)\">\(name)=\(value)</a> "
        }
    }

    /// `2026-01-31 09:30 UTC`. Unlike an age it never changes, so nothing beside it moves.
    static func date(_ time: WallTime) -> Markup {
        let exact: String = time.exact
        let shown: String = "\(exact.prefix(10)) \(exact.dropFirst(11).prefix(5)) UTC"
        return "<time datetime=\"\(exact)\" title=\"\(exact)\">\(shown)</time>"
    }

    /// A text that is written in an interpolation would be escaped; here it is markup.
    static func when(_ condition: Bool, _ markup: Markup) -> Markup { condition ? markup : "" }

    static func facts(_ facts: [(name: String, value: Markup?)]) -> Markup {
        let known = facts.compactMap { name, value in
            value.map { value -> Markup in "<li><span>\(name)</span> <strong>\(value)</strong></li>" }
        }
        return "<ul class=\"facts\">\(Markup(known))</ul>"
    }

    /// A time as people say it. Its exact value appears under the pointer.
    static func ago(_ time: WallTime?, _ now: WallTime) -> Markup {
        guard let time else { return "" }
        let span = now.duration(since: time)
        return "<time datetime=\"\(time.exact)\" title=\"\(time.exact)\">\(span.short) ago</time>"
    }

    /// A cell of a table, which says its column's name on small screens. There, cells without a value are left out.
    static func cell(_ name: String, _ value: Markup) -> Markup {
        "<td data-name=\"\(name)\">\(unbroken(value))</td>"
    }

    /// A name in a table. It gets a second line only if it is very long.
    static func unbroken(_ name: Markup) -> Markup { "<span class=\"name\">\(name)</span>" }

    static func cell(_ name: String, _ value: Int) -> Markup {
        "<td class=\"number\(value == 0 ? " none" : "")\" data-name=\"\(name)\">\(value.grouped)</td>"
    }

    static func cell(_ name: String, cost: Double) -> Markup {
        "<td class=\"number\(cost == 0 ? " none" : "")\" data-name=\"\(name)\">\(cost == 0 ? "" : cost.money)</td>"
    }

    enum Column: Sendable {
        case text(String)
        case number(String)
        /// What a person can do with the row.
        case actions
    }

    static func table(_ columns: [Column], _ rows: Markup) -> Markup {
        let names = Markup(columns) { column in
            switch column {
            case .text(let name): "<th scope=\"col\">\(name)</th>"
            case .number(let name): "<th scope=\"col\" class=\"number\">\(name)</th>"
            case .actions: "<td></td>"
            }
        }
        return """
            <div class="scroll"><table class="table"><thead><tr>\(names)</tr></thead>
            <tbody>\(rows)</tbody></table></div>
            """
    }

    /// Links to the pages of a list before and after this one.
    /// - Parameter address: The link without the page's number, which comes last.
    static func pages(_ address: String, _ number: Int, hasNext: Bool) -> Markup {
        guard number > 1 || hasNext else { return "" }
        return """
            <nav class="pages" aria-label="Pages of this list">
            <span>\(.when(number > 1, "<a href=\"\(address)\(number - 1)\">Back</a>"))</span>
            \(.when(hasNext, "<a href=\"\(address)\(number + 1)\">More</a>"))
            </nav>
            """
    }

    /// Stands in the place of a list without elements.
    static func empty(_ sentence: String) -> Markup { "<p class=\"empty\">\(sentence)</p>" }

    static func button(_ action: String, _ name: String, _ fields: [(String, String)] = []) -> Markup {
        let hidden = Markup(fields) { "<input type=\"hidden\" name=\"\($0)\" value=\"\($1)\">" }
        return """
            <form class="inline" method="post" action="\(action)">\(hidden)<button class="small">\(name)</button></form>
            """
    }
}

extension JSONValue {
    /// With line breaks, for people.
    var pretty: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return (try? encoder.encode(self)).map { String(decoding: $0, as: UTF8.self) } ?? text
    }

    /// A text without its quotation marks, or any other value with line breaks.
    var readable: String { string ?? pretty }

    /// A text without its quotation marks, or any other value.
    var plain: String { string ?? text }
}

extension WallTime {
    /// In UTC, as in ISO 8601.
    var exact: String { Date(timeIntervalSince1970: seconds).formatted(.iso8601) }
}

extension Duration {
    /// `<1 ms`, `340 ms`, `2.5 s`, `3 min`, `4 h`, `2 days`.
    var short: String {
        let seconds = self.seconds
        if seconds > 0, seconds < 0.001 { return "<1 ms" }
        if seconds < 1 { return "\(Int(seconds * 1000)) ms" }
        if seconds < 10 { return "\((seconds * 10).rounded(.down) / 10) s" }
        if seconds < 120 { return "\(Int(seconds)) s" }
        if seconds < 7200 { return "\(Int(seconds / 60)) min" }
        if seconds < 172_800 { return "\(Int(seconds / 3600)) h" }
        return "\(Int(min(seconds / 86_400, 1e9))) days"
    }
}

extension Int {
    /// `12,345`
    var grouped: String {
        var text = String(magnitude)
        var place = text.count - 3
        while place > 0 {
            text.insert(",", at: text.index(text.startIndex, offsetBy: place))
            place -= 3
        }
        return (self < 0 ? "-" : "") + text
    }

    /// `1 job`, `2 jobs`
    func of(_ noun: String) -> String { "\(grouped) \(noun)\(self == 1 ? "" : "s")" }
}

extension String {
    /// With a capital letter and a full stop.
    var sentence: String {
        guard let last else { return "" }
        return prefix(1).uppercased() + dropFirst() + (last.isPunctuation ? "" : ".")
    }
}
