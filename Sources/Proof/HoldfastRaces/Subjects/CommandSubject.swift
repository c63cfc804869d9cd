import Foundation
import HoldfastProcess
import HoldfastRuntime

extension RaceServers {
    /// Searches the races of two command lines. The state is what `observe` prints.
    /// - Parameters:
    ///   - serve: The command line of a web server that runs during the whole search.
    ///   - refusals: The exit statuses and outputs with which a caller may refuse its work.
    package func race(
        commands a: String, _ b: String, setup: String, observe: String, serve: String?, refusals: Set<String>,
        options: RaceOptions
    ) async throws -> RaceReport {
        var server: WebServer?
        if let serve { server = try await WebServer(serve, on: self, timeout: options.timeout) }
        let subject = CommandSubject(
            lines: [.a: a, .b: b, .setup: setup, .observe: observe], servers: self, server: server, refusals: refusals)
        return try await withCleanUp({ await server?.stop() }) {
            try await server?.start()
            let report = try await RaceSearch.run(subject, on: self, options)
            try await server?.requireRunning()
            return report
        }
    }
}

struct CommandSubject: RaceSubject {
    private static let longestOutput: Int = 1 << 20

    let spelling: OptionSpelling = .commandLine
    let lines: [RacePart: String]
    let servers: RaceServers
    let server: WebServer?
    let refusals: Set<String>
    let guardian: GroupGuard = .init()
    let running: RunningParts = .init()

    func perform(_ part: RacePart) async -> PartResult {
        await running.run(part) {
            do { return try await run(part) } catch { return PartResult(error: "\(error)") }
        }
    }

    /// A web server does the caller's work, so it is what must die.
    func crash(_ caller: Racer) async {
        await server?.stop()
        running.cancel(caller)
    }

    func recover() async throws { try await server?.start() }

    private func run(_ part: RacePart) async throws -> PartResult {
        var command = Command("sh", ["-c", lines[part] ?? ""])
        command.environment = .inheritAnd(
            servers.addresses(for: part).environment.merging(server?.variables ?? [:]) { $1 })
        command.output = part == .setup ? .null : .pipe
        command.error = .pipe
        let process: ChildProcess = try await guardian.start(command)
        async let output: [UInt8] = Self.end(of: process.output)
        async let log: [UInt8] = Self.end(of: process.error)
        _ = try? await process.waitUnlessCancelled()
        process.killGroup(.kill)
        let status: ExitStatus = await process.wait()
        await guardian.release(process)
        process.releaseGroup()
        let state: [UInt8] = try await output
        let isRefusal = part.caller != nil && refusals.contains(Self.text(state))
        guard status.isSuccess else {
            let last: Substring? = Self.text(state + (try await log)).split(whereSeparator: \.isNewline).last
            return PartResult(
                error: last.map { "\($0) (\(status))" } ?? "\(status)", errorType: "\(status)",
                isRefusal: isRefusal || refusals.contains { Int32($0).map(ExitStatus.exited) == status })
        }
        if part == .observe, state.count >= Self.longestOutput {
            throw RaceError("it prints 1 MiB or more: print a digest")
        }
        return PartResult(value: state.isEmpty ? nil : Self.text(state), isRefusal: isRefusal)
    }

    static func end(of pipe: PipeReader?) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        while let more = try await pipe?.read(upTo: 65_536) { bytes = Array((bytes + more).suffix(longestOutput)) }
        return bytes
    }

    /// Different bytes must stay different, also if they are no UTF-8.
    static func text(_ bytes: [UInt8]) -> String {
        let text = String(validating: bytes, as: UTF8.self) ?? String(bytes.map { Character(Unicode.Scalar($0)) })
        return text.hasSuffix("\n") ? String(text.dropLast()) : text
    }
}
