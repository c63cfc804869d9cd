import Foundation
import HoldfastProcess

/// A script in `clients/python/tests/released`. These need only Python's standard library.
enum PythonScript: String {
    case declarations = "declarations.py"
    case replay = "replay.py"

    static let directory: URL = Baseline.root.appending(path: "clients/python/tests/released")

    /// Runs the script, and returns what it prints.
    func output(_ arguments: [String]) async throws -> String {
        var command: Command = Command("python3", ["-B", Self.directory.appending(path: rawValue).path] + arguments)
        command.output = .pipe
        let child = try await ChildProcess.start(command)
        let text: String = String(decoding: try await child.output?.readAll(limit: 16 << 20) ?? [], as: UTF8.self)
        guard await child.wait().isSuccess else { throw BuiltModulesError(description: "\(rawValue) failed\n\(text)") }
        return text
    }
}
