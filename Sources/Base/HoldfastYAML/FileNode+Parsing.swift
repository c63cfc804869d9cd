import Yams

extension FileNode {
    /// An alias may repeat what holds aliases itself, so a short file can stand for a huge tree. A file without aliases
    /// has fewer values than bytes.
    private static let mostNodes: Int = 100_000
    private static let deepest: Int = 64

    /// Reads a YAML document, and resolves its aliases and merge keys.
    /// - Returns: nil if the text has no content.
    package static func parse(_ text: String) throws(YAMLError) -> FileNode? {
        // Yams keeps a pointer to the bytes of the text. A short text has a stable address only on the heap.
        var text = text
        text.reserveCapacity(32)
        do {
            let parser = try Parser(yaml: text, resolver: .basic, encoding: .utf8)
            var budget = max(mostNodes, text.utf8.count)
            let lines: [Substring] = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            var root: FileNode?
            while let document = try parser.nextRoot() {
                let node = try convert(document, line: 1, depth: 0, lines, &budget)
                // A line `---` at the end begins an empty document.
                if node.text == "" { continue }
                if root != nil { throw YAMLError(node.line, "a second document begins here; give it its own file") }
                root = node
            }
            return root
        } catch let error as YAMLError {
            throw error
        } catch let error as YamlError {
            let mistakes = text.yamlMistakes
            throw YAMLError(mistakes: mistakes.isEmpty ? [explain(error, in: text)] : mistakes)
        } catch {
            throw YAMLError(1, "\(error)")
        }
    }

    /// - Parameter source: The line on which the text begins.
    private static func layout(of scalar: Node.Scalar, on source: Substring?) -> Layout {
        switch scalar.style {
        case .literal: .literal
        case .folded: .folded
        case .plain where scalar.string.contains(" ") && source?.utf8.contains(scalar.string.utf8) == false: .joined
        default: .inline
        }
    }

    private static func convert(_ node: Node, line: Int, depth: Int, _ lines: [Substring], _ budget: inout Int) throws
        -> FileNode
    {
        let line = node.mark?.line ?? line
        budget -= 1
        guard budget > 0 else { throw YAMLError(line, "the file stands for more than \(mostNodes) values") }
        guard depth < deepest else { throw YAMLError(line, "more than \(deepest) levels are nested") }
        let tag: String = node.tag.rawValue
        guard !tag.hasPrefix("!") else {
            throw YAMLError(line, "the tag \(tag) is not known; put a text that begins with ! in quotes")
        }
        switch node {
        case .scalar(let scalar):
            return FileNode(
                line: line, content: .scalar(scalar.string, isPlain: scalar.style == .plain),
                layout: layout(of: scalar, on: lines.dropFirst(line - 1).first))
        case .sequence(let sequence):
            var elements: [FileNode] = []
            for element in sequence {
                elements.append(try convert(element, line: line, depth: depth + 1, lines, &budget))
            }
            return FileNode(line: line, content: .sequence(elements))
        case .mapping(let mapping):
            var members: [Member] = []
            var merged: [Member] = []
            var names: Set<String> = []
            for (key, value) in mapping {
                let place = key.mark?.line ?? line
                guard let name = key.scalar?.string else {
                    throw YAMLError(place, "a name is expected before the colon")
                }
                guard names.insert(name).inserted else { throw YAMLError(place, "given twice: \(name)") }
                let value = try convert(value, line: place, depth: depth + 1, lines, &budget)
                if name == "<<", key.scalar?.style == .plain {
                    merged = try value.membersToMerge(line: place)
                } else {
                    members.append(Member(name: name, line: place, value: value))
                }
            }
            // The mapping's own members win, then those that are merged first (https://yaml.org/type/merge.html).
            return FileNode(line: line, content: .mapping(members + merged.filter { names.insert($0.name).inserted }))
        case .alias: throw YAMLError(line, "the alias stands for nothing")
        }
    }

    private func membersToMerge(line: Int) throws -> [Member] {
        switch content {
        case .mapping(let members): members
        case .sequence(let elements): try elements.flatMap { try $0.membersToMerge(line: line) }
        case .scalar: throw YAMLError(line, "<< merges mappings, as in <<: *defaults")
        }
    }

    private static func explain(_ error: YamlError, in text: String) -> (Int, String) {
        switch error {
        case .scanner(_, let problem, let mark, _), .parser(_, let problem, let mark, _),
            .composer(_, let problem, let mark, _):
            // Within brackets, YAML takes a brace for the beginning of a mapping.
            let line =
                text.lines.dropFirst(mark.line - 1).first ?? ""
            let isBraced = line.contains("[") && line.contains("{")
            let advice = isBraced ? "; within [ ], put texts with braces in quotes: [\"order/{order}\"]" : ""
            return (mark.line, "this is not YAML: \(problem)\(advice)")
        case .duplicatedKeysInMapping(let names, let context):
            return (
                second(names.sorted().first ?? "", after: context.mark.line, in: text),
                "given twice: \(names.sorted().joined(separator: ", "))"
            )
        case .reader(let problem, _, let value, _):
            let index = text.lines.firstIndex { $0.unicodeScalars.contains { $0.value == value } }
            return ((index ?? 0) + 1, "this is not YAML: \(problem)")
        default: return (1, "this is not YAML: \(error)")
        }
    }

    /// The line of the second member of this name in a mapping that begins at `line`.
    private static func second(_ name: String, after line: Int, in text: String) -> Int {
        let lines = text.lines.enumerated().dropFirst(max(line - 1, 0))
        let found = lines.filter { $0.element.drop { " -\"'".contains($0) }.hasPrefix(name) }
        return found.count > 1 ? found[1].offset + 1 : line
    }
}
