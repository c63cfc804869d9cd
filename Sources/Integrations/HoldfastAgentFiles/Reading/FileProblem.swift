/// Something that is wrong in a file, and how to put it right.
package struct FileProblem: Sendable, Hashable, Comparable {
    /// From 1.
    package var line: Int
    /// Where in the file's structure, such as `tools[0].effect`; empty for the file as a whole.
    package var place: String
    package var message: String

    package var text: String { place.isEmpty ? message : "\(place): \(message)" }

    package static func < (left: FileProblem, right: FileProblem) -> Bool {
        (left.line, left.place) < (right.line, right.place)
    }
}

/// Everything that is wrong in an agent file.
package struct AgentFileError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The file as the caller named it.
    package var path: String
    /// In the order of the lines, at least one.
    package var problems: [FileProblem]

    init(_ path: String, _ problems: [FileProblem]) {
        self.path = path
        self.problems = problems.sorted()
    }

    /// One line a problem, in the form that editors and terminals turn into links.
    package var lines: [String] { problems.map { "\(path):\($0.line): \($0.text)" } }

    package var description: String { lines.joined(separator: "\n") }
}
