import Foundation
import HoldfastProcess
import HoldfastRuntime

extension RaceServers {
    /// Searches the races of two command lines. The state is what `observe` prints.
    package func race(
        commands a: String, _ b: String, setup: String, observe: String, options: RaceOptions
    ) async throws -> RaceReport {
        let subject = CommandSubject(lines: [.a: a, .b: b, .setup: setup, .observe: observe], servers: self)
        return try await RaceSearch.run(subject, on: self, options)
    }
}

private struct CommandSubject: RaceSubject {
    private static let longestOutput: Int = 1 << 20

    let spelling: OptionSpelling = .commandLine
    let lines: [RacePart: String]
    let servers: RaceServers
    let guardian: GroupGuard = .init()

    func perform(_ part: RacePart) async -> PartResult {
        do { return try await run(part) } catch { return PartResult(error: "\(error)") }
    }

    private func run(_ part: RacePart) async throws -> PartResult {
        var command = Command("sh", ["-c", lines[part] ?? ""])
        command.environment = .inheritAnd(servers.addresses(for: part).environment)
        command.output = part == .observe ? .pipe : .null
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
        guard status.isSuccess else {
            let last: Substring? = Self.text(state + (try await log)).split(whereSeparator: \.isNewline).last
            return PartResult(error: last.map { "\($0) (\(status))" } ?? "\(status)")
        }
        guard state.count < Self.longestOutput else { throw RaceError("it prints 1 MiB or more: print a digest") }
        return PartResult(value: state.isEmpty ? nil : Self.text(state))
    }

    private static func end(of pipe: PipeReader?) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        while let more = try await pipe?.read(upTo: 65_536) { bytes = Array((bytes + more).suffix(longestOutput)) }
        return bytes
    }

    /// Different bytes must stay different, also if they are no UTF-8.
    private static func text(_ bytes: [UInt8]) -> String {
        let text = String(validating: bytes, as: UTF8.self) ?? String(bytes.map { Character(Unicode.Scalar($0)) })
        return text.hasSuffix("\n") ? String(text.dropLast()) : text
    }
}
