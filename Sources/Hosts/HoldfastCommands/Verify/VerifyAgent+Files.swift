import Foundation
import HoldfastAgents
import HoldfastCrashTesting
import HoldfastProcess
import HoldfastRuntime

/// The files that `holdfast verify agent` writes for its user: a first crash file, and a recorded script.
extension VerifyAgent {
    func writeFirstFiles() throws {
        let url: URL = URL(filePath: file)
        let script: URL = url.deletingLastPathComponent().appending(path: "plan.json")
        guard !FileManager.default.fileExists(atPath: file) else {
            throw CommandFailure("\(file) exists already; give another name", code: .usage)
        }
        do {
            try FileManager.default.createDirectory(
                at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data((race ? CrashFile.raceExample : CrashFile.example).utf8).write(
                to: url, options: .withoutOverwriting)
            if !race, !FileManager.default.fileExists(atPath: script.path) {
                try Data(CrashFile.exampleScript.utf8).write(to: script, options: .withoutOverwriting)
            }
        } catch {
            throw CommandFailure("\(file) cannot be written: \(error.systemReason)", code: .usage)
        }
        let advice: String =
            race
            ? "Put your command, data and tasks into it."
            : "Put your commands and effects into it, and your tools' calls into plan.json."
        try output.done(
            "Wrote \(file). \(advice) Then run: holdfast verify agent \(file.shellWord)",
            race ? ["file": file] : ["file": file, "script": script.path])
    }

    func record(_ crashFile: CrashFile, from address: String, to path: String) async throws {
        if let old = FileManager.default.contents(atPath: path), old != Data(CrashFile.exampleScript.utf8) {
            throw CommandFailure("\(path) has a script already; delete it to record a new one", code: .usage)
        }
        try OutputFile.check([path])
        try output.remark("Running \(file) once with the real model.")
        let script: ScriptedModel = try await CrashTest(crashFile).record(from: address)
        // One turn a line, so that people can edit it.
        let turns: [String] = (try JSONValue(text: script.json)["turns"]?.array ?? []).map { "  \($0.text)" }
        try OutputFile.write("{\"turns\": [\n\(turns.joined(separator: ",\n"))\n]}\n", to: path)
        try output.done(
            "Recorded \(turns.count) answers in \(path). The test needs no key from now on.", ["script": path])
    }
}
