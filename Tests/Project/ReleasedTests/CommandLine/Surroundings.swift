import Foundation

extension Interface {
    /// Adds the rest that scripts around `holdfast` rely on: its exit statuses, and the variables that it reads or sets
    /// and that its help or the documents name.
    mutating func addSurroundings(of root: URL, help: String) throws {
        let documents = try Self.texts(in: root, ["README.md"]) + Self.texts(in: root.appending(path: "docs"))
        let sources = try Self.texts(in: root.appending(path: "Sources"))
        let documented = Set(
            (documents + [help]).flatMap { $0.matches(of: /HOLDFAST_[A-Z_]+/).map { String($0.output) } })
        let used = Set(sources.flatMap { $0.matches(of: /"(HOLDFAST_[A-Z_]+)"/).map { String($0.output.1) } })
        add(documented.intersection(used), at: "variables")
        let statuses = sources.flatMap {
            $0.matches(of: /= ExitCode\(rawValue: ([0-9]+)\)/).map { String($0.output.1) }
        }
        add(statuses, at: "exit statuses")
    }

    /// - Parameter names: Nil takes all documents and Swift files.
    private static func texts(in directory: URL, _ names: [String]? = nil) throws -> [String] {
        let names = try names ?? FileManager.default.subpathsOfDirectory(atPath: directory.path)
        return try names.filter { $0.hasSuffix(".md") || $0.hasSuffix(".swift") }.map {
            try String(contentsOf: directory.appending(path: $0), encoding: .utf8)
        }
    }
}
