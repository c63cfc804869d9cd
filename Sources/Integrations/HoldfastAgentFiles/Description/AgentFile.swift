package import HoldfastAgents
import Foundation

/// An agent file that was found in order.
package struct AgentFile: Sendable {
    /// As the caller named it.
    package let path: String
    package let description: AgentDescription

    /// Reads a file with all that belongs to it: scripts of models, and the files of agents that it may ask.
    ///
    /// - Throws: `AgentFileError` with everything that is wrong.
    package init(path: String) throws(AgentFileError) {
        self.path = path
        description = try FileReview.read(path, parents: [])
    }

    /// The schema of agent files for editors, as JSON.
    package static var schema: JSONValue { AgentFormat.schema }

    static let suffixes = [".yml", ".yaml"]

    /// Whether a word on a command line means a file or a folder, not a name.
    package static func isPath(_ word: String) -> Bool {
        word.contains("/") || suffixes.contains { word.hasSuffix($0) }
    }

    /// Reads the agent files of a folder, or one file.
    ///
    /// - Throws: `AgentFolderError` with everything that is wrong in any of them.
    package static func all(in path: String) throws(AgentFolderError) -> [AgentFile] {
        var isDirectory: ObjCBool = false
        var paths = [path]
        if FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory), isDirectory.boolValue {
            let folder = path.hasSuffix("/") ? path : path + "/"
            let names = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
            paths = names.filter { name in !name.hasPrefix(".") && suffixes.contains { name.hasSuffix($0) } }
                .sorted().map { folder + $0 }
            if paths.isEmpty {
                throw AgentFolderError(lines: ["\(path): there is no agent file (.yml) in this folder"])
            }
        }
        var files: [AgentFile] = []
        var lines: [String] = []
        for path in paths {
            do {
                let file = try AgentFile(path: path)
                if let other = files.first(where: { $0.description.name == file.description.name }) {
                    lines.append("\(path):1: name: \(other.path) has the same name, \(file.description.name)")
                }
                files.append(file)
            } catch {
                lines += error.lines
            }
        }
        if !lines.isEmpty { throw AgentFolderError(lines: lines) }
        return files
    }
}

/// Everything that is wrong in the agent files of a folder.
package struct AgentFolderError: Error, Sendable, Hashable, CustomStringConvertible {
    /// One line a problem, with the file and its line.
    package var lines: [String]

    package var description: String { lines.joined(separator: "\n") }
}
