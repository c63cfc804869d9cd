import ArgumentParser
import Foundation
import HoldfastAgentFiles

/// `--agents ./agents/`: the flag was there before the folder, so the folder stands among the queues.
extension WorkerOptions {
    /// Whether a word names agent files and not a queue.
    func isAgentPath(_ word: String) -> Bool {
        guard agents, AgentFile.isPath(word) else { return false }
        return word.hasPrefix(".") || word.hasPrefix("/") || word.hasSuffix("/") || word.hasSuffix(".yml")
            || word.hasSuffix(".yaml") || FileManager.default.fileExists(atPath: word)
    }

    func validateAgentFiles() throws {
        let paths = queues.filter(isAgentPath)
        if paths.count > 1 {
            throw ValidationError("--agents takes one folder, not \(paths.joined(separator: " and ")).")
        }
        if agents, let twice = queues.first(where: { word in queues.count { $0 == word } > 1 }),
            FileManager.default.fileExists(atPath: twice)
        {
            throw ValidationError("The queue '\(twice)' is given twice; write ./\(twice) for the folder.")
        }
    }

    /// - Throws: `AgentFolderError` with everything that is wrong in the files.
    func agentFiles() throws -> AgentCatalogue? {
        if let path = queues.first(where: isAgentPath) { return try AgentCatalogue(path: path) }
        for word in queues where agents && FileManager.default.fileExists(atPath: word + "/") {
            try Output.error.line("warning: \(word) is taken for a queue; write ./\(word) for the folder".visible)
        }
        return nil
    }
}

extension AgentFileError: ExplainedFailure {
    var exitCode: ExitCode { .usage }
}

extension AgentFolderError: ExplainedFailure {
    var exitCode: ExitCode { .usage }
}
