import HoldfastDocuments
import Synchronization

/// Tells what becomes of each file, as soon as it is known.
final class DocumentsReport: Sendable {
    enum Outcome: String, Sendable, Encodable { case indexed, unchanged, waiting, failed }

    private struct Line: Encodable {
        var document: String
        var outcome: Outcome
        var parts: Int?
        var remark: String?
    }

    private let output: OutputOptions
    private let failures = Mutex(0)

    init(_ output: OutputOptions) { self.output = output }

    /// - Throws: What `body` throws if it is not about this file alone.
    func tell(
        _ file: String, _ body: () async throws(DocumentError) -> (Outcome, DocumentInfo?)
    ) async throws {
        do throws(DocumentError) {
            let (outcome, info) = try await body()
            try show(Line(document: file, outcome: outcome, parts: info?.parts, remark: info?.remark))
        } catch {
            guard [.unreadable, .missingProgram, .notFound, .superseded, .invalid].contains(error.code) else {
                throw error
            }
            fail(file, error.message)
        }
    }

    func fail(_ file: String, _ reason: String) {
        failures.withLock { $0 += 1 }
        try? show(Line(document: file, outcome: .failed, remark: reason))
    }

    private func show(_ line: Line) throws(DocumentError) {
        do {
            if output.json { return try Output.standard.jsonLine(line) }
            let name = LibraryOptions.short(line.document).visible
            if output.quiet {
                if line.outcome == .failed { try Output.error.line("holdfast: \(name): \(line.remark?.visible ?? "")") }
                return
            }
            let parts = line.outcome == .indexed ? ", \((line.parts ?? 0).counted("part"))" : ""
            let remark = line.remark.map { ": \($0.visible)" } ?? ""
            try Output.standard.line("\(line.outcome.rawValue)  \(name)\(parts)\(remark)")
        } catch {
            throw DocumentError(.storage, "\(error)")
        }
    }

    /// - Throws: `CommandFailure` if a file failed.
    func end() throws {
        let failed = failures.withLock { $0 }
        if failed > 0 { throw CommandFailure("\(failed.counted("file")) could not be indexed") }
    }
}
