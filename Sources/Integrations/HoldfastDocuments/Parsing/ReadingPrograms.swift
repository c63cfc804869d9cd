import Foundation
import HoldfastProcess
import HoldfastRuntime

/// The programs that read what is no text: each does so better than we could.
struct ReadingPrograms: Sendable {
    var libreOffice: String = "soffice"
    /// LibreOffice hangs on some files.
    var conversionLimit: Duration = .seconds(600)

    /// Runs `body` with the text of a PDF file. A form feed ends each page.
    func pdfText<Value: Sendable>(
        _ path: String, _ runtime: any Runtime, _ body: @escaping (ByteSource) async throws -> Value
    ) async throws -> Value {
        try await run(Command("pdftotext", ["-enc", "UTF-8", path, "-"]), package: "poppler-utils", runtime, body)
    }

    /// Runs `body` with a PDF file that LibreOffice has made, in which the number of a slide is that of its page.
    func pdf<Value: Sendable>(ofOffice path: String, _ runtime: any Runtime, _ body: (String) async throws -> Value)
        async throws -> Value
    {
        let format: String = #"pdf:impress_pdf_Export:{"ExportHiddenSlides":{"type":"boolean","value":"true"}}"#
        return try await convert(path, to: format, runtime) { try await body($0[0].path) }
    }

    /// Runs `body` with an `.odt` file that LibreOffice has made. A printed text would lose its headings and exponents.
    func openDocument<Value: Sendable>(
        ofOffice path: String, _ runtime: any Runtime, _ body: (String) async throws -> Value
    ) async throws -> Value {
        try await convert(path, to: "odt", runtime) { try await body($0[0].path) }
    }

    /// Runs `body` with the name and a CSV file of each sheet. A printed sheet would lack what does not fit its cells.
    func sheets(of path: String, _ runtime: any Runtime, _ body: (_ name: String, _ csv: String) async throws -> Void)
        async throws
    {
        // Commas, double quotes, UTF-8, values as they are shown, all sheets.
        let format: String = "csv:Text - txt - csv (StarCalc):44,34,76,1,,0,false,true,true,false,false,-1"
        let stem: String = URL(filePath: path).deletingPathExtension().lastPathComponent
        try await convert(path, to: format, runtime) { files in
            for file in files {
                let name: String = file.deletingPathExtension().lastPathComponent
                if name == stem {
                    throw DocumentError(.missingProgram, "this LibreOffice saves only one sheet: install 7.2 or later")
                }
                try await body(String(name.trimmingPrefix(stem + "-")), file.path)
            }
        }
    }

    /// Runs `body` with the files that LibreOffice has made, at least one, in the order in which it names them.
    private func convert<Value: Sendable>(
        _ path: String, to format: String, _ runtime: any Runtime, _ body: ([URL]) async throws -> Value
    ) async throws -> Value {
        let folder: URL = try Self.makeFolder(runtime)
        defer { try? FileManager.default.removeItem(at: folder) }
        // A profile of its own: two processes cannot share one.
        let arguments = [
            "-env:UserInstallation=\(folder.appending(path: "profile").absoluteString)", "--headless", "--convert-to",
            format, "--outdir", folder.path, path,
        ]
        var command: Command = Command(libreOffice, arguments)
        command.environment = WorkerSecrets.forProgram(adding: ["TMPDIR": folder.path])
        let report: [UInt8] = try await run(command, package: "libreoffice", limit: conversionLimit, runtime) {
            output in
            var report: [UInt8] = []
            while let piece = try await output.next() { report += piece }
            return report
        }
        let files: [String] = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
        let made: [(Int, String)] = files.filter { $0.hasSuffix(".\(format.prefix(3))") }.map {
            (report.firstRange(of: $0.utf8)?.lowerBound ?? .max, $0)
        }
        if made.isEmpty {
            throw DocumentError(
                .unreadable,
                "LibreOffice cannot read it: it is damaged or has a password, or a part of libreoffice is not installed"
            )
        }
        return try await body(made.sorted(by: <).map { folder.appending(path: $0.1) })
    }

    /// A temporary folder that no other user can read. The caller removes it.
    static func makeFolder(_ runtime: any Runtime) throws(DocumentError) -> URL {
        let folder: URL = FileManager.default.temporaryDirectory.appending(
            path: "holdfast-\(runtime.randomHex(bytes: 8))")
        guard mkdir(folder.path, 0o700) == 0 else {
            throw DocumentError(.storage, "no temporary directory: \(String(cString: strerror(errno)))")
        }
        return folder
    }

    private func run<Value: Sendable>(
        _ command: Command, package: String, limit: Duration? = nil, _ runtime: any Runtime,
        _ body: (ByteSource) async throws -> Value
    ) async throws -> Value {
        var command: Command = command
        let program: String = command.executable
        (command.output, command.error) = (.pipe, .pipe)
        // LibreOffice works in a child of its own.
        (command.grouping, command.keepsGroup) = (.ownGroup, true)
        let child: ChildProcess
        // The time limit would die with this process.
        let guardian: GroupGuard = GroupGuard()
        do { child = try await limit == nil ? ChildProcess.start(command) : guardian.start(command) } catch {
            guard case .executableNotFound = error else { throw error }
            throw DocumentError(.missingProgram, "\(program) reads such files and is not here: install \(package)")
        }
        defer { child.releaseGroup() }
        let deadline: Instant? = limit.map { runtime.now.advanced(by: $0) }
        async let _: Void = Self.kill(child, at: deadline, runtime)
        let outcome = try await withThrowingTaskGroup(of: String.self) { group in
            // Read to its end, so that the program never waits for us.
            group.addTask { await Self.tail(child.error) }
            let source = ByteSource { try await child.output?.read() }
            let result = await Self.result { try await body(source) }
            child.output?.close()
            if case .failure = result { child.killGroup(.kill) }
            return (result, await child.wait(), try await group.next() ?? "")
        }
        await guardian.release(child)
        let value = try outcome.0.get()
        guard outcome.1.isSuccess else {
            if let limit, let deadline, runtime.now >= deadline {
                throw DocumentError(
                    .unreadable, "\(program) has not read it within \(limit): save it in another format")
            }
            if outcome.2.contains("Incorrect password") {
                throw DocumentError.protected
            }
            let line = outcome.2.split(whereSeparator: \.isNewline).last.map(String.init) ?? "\(outcome.1)"
            throw DocumentError(.unreadable, "\(program) cannot read it: \(line.prefix(300))")
        }
        return value
    }

    private static func kill(_ child: ChildProcess, at deadline: Instant?, _ runtime: any Runtime) async {
        if let deadline, (try? await runtime.sleep(until: deadline)) != nil { child.killGroup(.kill) }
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
