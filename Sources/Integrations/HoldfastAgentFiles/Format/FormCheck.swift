import HoldfastAgents
import HoldfastYAML

/// Compares a file with its form: collects everything that is wrong, and makes JSON of the rest.
struct FormCheck {
    private(set) var problems: [FileProblem] = []

    /// - Returns: nil if the value is of no use.
    mutating func value(_ node: FileNode, _ form: Form, _ place: String) -> JSONValue? {
        switch (form, node.withoutLastLineFeed) {
        case (.prose, .scalar): return node.text.map { .string($0) }
        case (.text, .scalar(let text, let isPlain)):
            if isPlain, "“”„‘’".contains(text.first ?? " ") {
                note(node, place, "\(text) has curly quotes, which would be a part of the text; use straight ones")
            }
            return .string(text)
        case (.integer(let range), .scalar(let text, _)):
            if let number = Int64(text.replacing("_", with: "")), range.contains(number) { return .integer(number) }
        case (.number(let range), .scalar(let text, _)):
            if let number = Double(text), range.contains(number) { return .number(number) }
        case (.boolean, .scalar(let text, _)):
            if let value = ["true": true, "false": false][text.lowercased()] { return .bool(value) }
        case (.span, .scalar(let text, _)): if Span(text) != nil { return .string(text) }
        case (.choice(let words), .scalar(let text, _)):
            if words.contains(text) { return .string(text) }
            note(node, place, "'\(text)' is not known; \(Spelling.advice(for: text, in: words))")
            return nil
        case (.list(let form), .sequence(let elements)):
            for element in elements { checkName(element, place, isAlone: false) }
            return .array(
                elements.enumerated().map { index, element in value(element, form, "\(place)[\(index)]") ?? .null })
        case (.list(let form), _):
            checkName(node, place, isAlone: true)
            return value(node, form, place).map { .array([$0]) }
        case (.map(let form), .mapping(let members)):
            var values: [String: JSONValue] = [:]
            for member in members { values[member.name] = value(of: member, form, place) }
            return .object(values)
        case (.record(let record), .mapping(let members)): return fields(node, members, record, place)
        case (.kinds(let kinds), .mapping(let members)): return kind(node, members, kinds, place)
        case (.either(let form, _), .scalar): return value(node, form, place)
        case (.either(_, let form), _): return value(node, form, place)
        case (.named(_, let form), _): return value(node, form(), place)
        case (.anything, .mapping): return value(node, .map(.anything), place)
        case (.anything, _): return Self.json(node)
        default: break
        }
        note(node, place, "\(form.expectation) is expected\(Self.excerpt(node))")
        return nil
    }

    /// Nothing, `null` and `~` are no texts. Somebody has probably commented the value out.
    private mutating func value(of member: FileNode.Member, _ form: Form, _ place: String) -> JSONValue? {
        let path: String = Self.join(place, member.name)
        let value: JSONValue? = value(member.value, form, path)
        if case .scalar(let text, _) = member.value.content, Self.json(member.value) == .null, let value,
            (value[0] ?? value).string != nil || text.isEmpty
        {
            note(member.value, path, "it has no value; give one, or remove the field")
        }
        return value
    }

    /// A wrong name in a list often fails silently: an approval rule never matches, or another lock is taken.
    private mutating func checkName(_ node: FileNode, _ place: String, isAlone: Bool) {
        guard case .scalar(let text, isPlain: true) = node.content else { return }
        // An argument's own choices are sentences at times, and a wrong one does not go unnoticed.
        let mayHaveComma: Bool =
            [".command", ".mcp"].contains(where: place.hasSuffix)
            || !isAlone && (place.hasSuffix(".load") || place.hasSuffix(".enum") && !place.contains(".approve."))
        if text.isEmpty, !isAlone {
            note(node, place, "an element has no value; give one, or remove it")
        } else if node.layout == .joined, !mayHaveComma || !isAlone && text.contains(" - ") {
            note(
                node, place,
                "these lines are read as the one text '\(text)'; begin each element with '- ', equally indented, "
                    + "or put the text in quotes")
        } else if text.contains(","), !mayHaveComma {
            let several: String = isAlone ? "write a list as [\(text)]" : "give each its own line"
            note(node, place, "put '\(text)' in quotes if it is one text; if it is several, \(several)")
        }
    }

    private mutating func fields(
        _ node: FileNode, _ members: [FileNode.Member], _ record: Form.Record, _ place: String
    ) -> JSONValue {
        var values: [String: JSONValue] = [:]
        for member in members {
            let path = Self.join(place, member.name)
            guard let field = record.fields.first(where: { $0.name == member.name }) else {
                let advice = Spelling.advice(for: member.name, in: record.fields.map(\.name))
                problems.append(
                    FileProblem(line: member.line, place: path, message: "there is no such field; \(advice)"))
                continue
            }
            values[member.name] = value(of: member, field.form, place)
        }
        for field in record.fields where field.isRequired && !members.contains(where: { $0.name == field.name }) {
            note(node, place, "'\(field.name)' is missing: \(field.summary)")
        }
        return .object(values)
    }

    private mutating func kind(
        _ node: FileNode, _ members: [FileNode.Member], _ kinds: [Form.Kind], _ place: String
    ) -> JSONValue? {
        let names = members.map(\.name)
        let fitting = kinds.filter { names.contains($0.mark) }
        if let first = fitting.first, fitting.count == 1 { return fields(node, members, first.record, place) }
        let marks = kinds.map(\.mark)
        if fitting.count > 1 {
            note(node, place, "\(fitting.map(\.mark).joined(separator: " and ")) exclude each other")
            return nil
        }
        // A wrong word may be the mark itself.
        let known = Set(kinds.flatMap { $0.record.fields.map(\.name) })
        for member in members where !known.contains(member.name) {
            guard let meant = Spelling.nearest(to: member.name, in: marks) else { continue }
            problems.append(
                FileProblem(
                    line: member.line, place: Self.join(place, member.name),
                    message: "there is no such field; did you mean '\(meant)'?"))
            return nil
        }
        note(node, place, "one of these fields must say what it is: \(marks.joined(separator: ", "))")
        return nil
    }

    private mutating func note(_ node: FileNode, _ place: String, _ message: String) {
        problems.append(FileProblem(line: node.line, place: place, message: message))
    }

    static func join(_ place: String, _ name: String) -> String { place.isEmpty ? name : "\(place).\(name)" }

    private static func excerpt(_ node: FileNode) -> String {
        switch node.content {
        case .scalar(let text, _): text.isEmpty ? ", and nothing is there" : ", not '\(text.prefix(60))'"
        case .sequence: ", not a list"
        case .mapping: ", not a mapping"
        }
    }

    /// A value as YAML's core schema reads it.
    static func json(_ node: FileNode) -> JSONValue {
        switch node.content {
        case .scalar(let text, let isPlain):
            guard isPlain else { return .string(text) }
            switch text {
            case "", "~", "null", "Null", "NULL": return .null
            case "true", "True", "TRUE": return .bool(true)
            case "false", "False", "FALSE": return .bool(false)
            default: break
            }
            if let number = Int64(text) { return .integer(number) }
            let isNumber = text.utf8.allSatisfy { "0123456789+-.eE".utf8.contains($0) }
            if isNumber, let number = Double(text), number.isFinite { return .number(number) }
            return .string(text)
        case .sequence(let elements): return .array(elements.map(json))
        case .mapping(let members):
            return .object(Dictionary(members.map { ($0.name, json($0.value)) }) { first, _ in first })
        }
    }
}

extension FileNode {
    fileprivate var withoutLastLineFeed: Content {
        guard isBlock, var text else { return content }
        while text.last == "\n" { text.removeLast() }
        return .scalar(text, isPlain: false)
    }
}
