import Foundation
import HoldfastProcess
import HoldfastRuntime

/// The text of a file as people save it: UTF-8 or UTF-16, with or without a byte-order mark, with any line ends.
enum FileText {
    static let maximumBytes = 1 << 20

    /// - Throws: `AgentFileError` if the file cannot be read or is not text.
    static func read(_ path: String, maximumBytes: Int = maximumBytes) throws(AgentFileError) -> String {
        func fail(_ message: String, line: Int = 1) -> AgentFileError {
            AgentFileError(path, [FileProblem(line: line, place: "", message: message)])
        }
        var isDirectory: ObjCBool = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) else {
            throw fail("there is no such file; 'holdfast agent new \(path.shellWord)' writes one")
        }
        guard !isDirectory.boolValue else { throw fail("this is a folder, not a file") }
        let data: Data
        do {
            let file = try FileHandle(forReadingFrom: URL(filePath: path))
            defer { try? file.close() }
            data = try file.read(upToCount: maximumBytes + 1) ?? Data()
        } catch {
            throw fail("the file cannot be read: \(error.systemReason)")
        }
        guard data.count <= maximumBytes else { throw fail("the file is longer than \(maximumBytes) bytes") }
        do {
            return try String(given: data).replacing("\r\n", with: "\n").replacing("\r", with: "\n")
        } catch {
            throw fail(error.reason, line: error.line)
        }
    }
}
