import Foundation
import HoldfastProcess
import HoldfastRuntime

/// The programs that read what is no text: each does so better than we could.
struct ReadingPrograms: Sendable {
    /// Runs `body` with the text of a PDF file. A form feed ends each page.
    func pdfText<Value: Sendable>(
        _ path: String, _ runtime: any Runtime, _ body: @escaping (ByteSource) async throws -> Value
    ) async throws -> Value {
        try await run("pdftotext", ["-enc", "UTF-8", path, "-"], package: "poppler-utils", runtime, body)
    }

    /// Runs `body` with a PDF file that LibreOffice has made, in which slides and sheets have page numbers.
    func pdf<Value: Sendable>(
        ofOffice path: String, _ name: String, _ runtime: any Runtime, _ body: (String) async throws -> Value
    ) async throws -> Value {
        let folder = FileManager.default.temporaryDirectory.appending(path: "holdfast-\(runtime.randomHex(bytes: 8))")
        defer { try? FileManager.default.removeItem(at: folder) }
        do { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false) } catch {
            throw DocumentError(.storage, "no temporary directory: \(error.systemReason)")
        }
        // A profile of its own: two processes cannot share one.
        let arguments = [
            "-env:UserInstallation=file://\(folder.path)/profile", "--headless", "--convert-to", "pdf", "--outdir",
            folder.path, path,
        ]
        _ = try await run("soffice", arguments, package: "libreoffice", runtime) { output in
            while try await output.next() != nil {}
        }
        let files = try? FileManager.default.contentsOfDirectory(atPath: folder.path)
        guard let made = files?.first(where: { $0.hasSuffix(".pdf") }) else {
            throw DocumentError(.unreadable, "LibreOffice cannot read it")
        }
        return try await body(folder.appending(path: made).path)
    }

    /// What uchardet recognises; nil if it is not installed, or does not know either.
    func encoding(of bytes: [UInt8]) async throws -> TextEncoding? {
        var command = Command("uchardet")
        (command.input, command.output, command.error) = (.pipe, .pipe, .null)
        guard let child = try? await ChildProcess.start(command), let input = child.input, let output = child.output
        else { return nil }
        async let answer = output.readAll()
        try? await input.write(bytes)
        input.close()
        let name = String(decoding: try await answer, as: UTF8.self).trimmed
        _ = await child.wait()
        return name.isEmpty || name.lowercased() == "unknown" ? nil : TextEncoding(declared: name)
    }

    private func run<Value: Sendable>(
        _ program: String, _ arguments: [String], package: String, _ runtime: any Runtime,
        _ body: (ByteSource) async throws -> Value
    ) async throws -> Value {
        var command = Command(program, arguments)
        (command.output, command.error) = (.pipe, .pipe)
        let child: ChildProcess
        do { child = try await ChildProcess.start(command) } catch {
            guard case .executableNotFound = error else { throw error }
            throw DocumentError(.missingProgram, "\(program) reads such files and is not here: install \(package)")
        }
        let outcome = try await withThrowingTaskGroup(of: String.self) { group in
            // Read to its end, so that the program never waits for us.
            group.addTask { await Self.tail(child.error) }
            let source = ByteSource { try await child.output?.read() }
            let result = await Self.result { try await body(source) }
            child.output?.close()
            if case .failure = result { await child.terminate(grace: .zero, runtime: runtime) }
            return (result, await child.wait(), try await group.next() ?? "")
        }
        let value = try outcome.0.get()
        guard outcome.1.isSuccess else {
            if outcome.2.contains("Incorrect password") {
                throw DocumentError.protected
            }
            let line = outcome.2.split(whereSeparator: \.isNewline).last.map(String.init) ?? "\(outcome.1)"
            throw DocumentError(.unreadable, "\(program) cannot read it: \(line.prefix(300))")
        }
        return value
    }

    private static func result<Value>(_ body: () async throws -> Value) async -> Result<Value, any Error> {
        do { return .success(try await body()) } catch { return .failure(error) }
    }

    /// The end of what a program complains about.
    private static func tail(_ reader: PipeReader?) async -> String {
        var tail: [UInt8] = []
        while let piece = try? await reader?.read() { tail = (tail + piece).suffix(4096) }
        return String(decoding: tail, as: UTF8.self)
    }
}
