/// Something that is wrong in a file, and how to put it right.
public struct FileProblem: Sendable, Hashable, Comparable {
    /// From 1.
    public var line: Int
    /// Where in the file's structure, such as `tools[0].effect`; empty for the file as a whole.
    public var place: String
    public var message: String

    public var text: String { place.isEmpty ? message : "\(place): \(message)" }

    public static func < (left: FileProblem, right: FileProblem) -> Bool {
        (left.line, left.place) < (right.line, right.place)
    }
}

/// Everything that is wrong in an agent file.
public struct AgentFileError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The file as the caller named it.
    public var path: String
    /// In the order of the lines, at least one.
    public var problems: [FileProblem]

    init(_ path: String, _ problems: [FileProblem]) {
        self.path = path
        self.problems = problems.sorted()
    }

    /// One line a problem, in the form that editors and terminals turn into links.
    public var lines: [String] { problems.map { "\(path):\($0.line): \($0.text)" } }

    public var description: String { lines.joined(separator: "\n") }
}
