/// A part of a YAML file, and the line where it begins.
package struct FileNode: Sendable {
    package enum Content: Sendable {
        /// `isPlain`: written without quotes, so that `5` and `true` are not texts.
        case scalar(String, isPlain: Bool)
        case sequence([FileNode])
        case mapping([Member])
    }

    /// How a text stands on its lines.
    package enum Layout: Sendable {
        /// On one line, or in quotes.
        case inline
        /// Without quotes on several lines, which YAML has joined with spaces.
        case joined
        /// With `|`.
        case literal
        /// With `>`. YAML has joined its lines, except around those that are indented further.
        case folded
    }

    package struct Member: Sendable {
        package let name: String
        package let line: Int
        package let value: FileNode
    }

    package let line: Int
    package let content: Content
    package var layout: Layout = .inline

    /// Whether the text is written with `|` or `>`, which keep the line feed at the end.
    package var isBlock: Bool { layout == .literal || layout == .folded }

    package subscript(name: String) -> FileNode? {
        guard case .mapping(let members) = content else { return nil }
        return members.first { $0.name == name }?.value
    }

    package subscript(index: Int) -> FileNode? {
        guard case .sequence(let elements) = content, elements.indices.contains(index) else { return nil }
        return elements[index]
    }

    package var names: [String] { if case .mapping(let members) = content { members.map(\.name) } else { [] } }
    package var text: String? { if case .scalar(let text, _) = content { text } else { nil } }
}
