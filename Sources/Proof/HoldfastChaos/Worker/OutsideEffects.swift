import Foundation
import Glibc
import HoldfastAgents

/// Effects of agents' calls on parties that know nothing of Holdfast: a file for each in the run's directory. Its name
/// holds the tool, the run, the call's place and a key, and a key that was used does nothing more.
struct OutsideEffects: Sendable {
    /// The tool whose effect has no key that anybody would recognise.
    static let notice = "notify"

    struct Effect: Sendable, Hashable {
        var tool: String
        var run: String
        /// `step:index`.
        var place: String
    }

    private let directory: String

    /// - Parameter directory: The run's.
    init(in directory: String) { self.directory = "\(directory)/effects" }

    func prepare() throws {
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    }

    /// Lets an effect happen, unless it has happened under `key`. One system call, so that a killed process has done it
    /// wholly or not at all.
    func happen(_ tool: String, _ context: ToolContext, key: String) throws(ChaosError) {
        let path = "\(directory)/\(tool) \(context.runID) \(context.step):\(context.index) \(key)"
        let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor < 0 else {
            close(descriptor)
            return
        }
        guard errno == EEXIST else { throw ChaosError("cannot write \(path): \(String(cString: strerror(errno)))") }
    }

    /// All that happened, each as often as it did.
    func all() throws -> [Effect] {
        try FileManager.default.contentsOfDirectory(atPath: directory).sorted().compactMap { name in
            let parts = name.split(separator: " ").map(String.init)
            return parts.count == 4 ? Effect(tool: parts[0], run: parts[1], place: parts[2]) : nil
        }
    }
}
