import Checkout
import Foundation
import HoldfastProcess
import Testing

/// Programs of this machine, and files of the repository.
enum Installed {
    static let repository = Checkout.root.path

    static func has(_ programs: String...) -> Bool { programs.allSatisfy(FileManager.default.fileExists) }

    /// Runs a program, and expects its success.
    static func run(_ program: String, _ arguments: String...) async throws {
        var command = Command("/bin/sh", ["-c", "exec \"$@\" 2>&1", "sh", program] + arguments)
        command.output = .pipe
        let child = try await ChildProcess.start(command)
        let report = String(decoding: try await #require(child.output).readAll(), as: UTF8.self)
        #expect(await child.wait().isSuccess, "\(report)")
    }

    /// Runs a server and its children as long as `body` runs.
    static func running(_ command: Command, _ body: () async throws -> Void) async throws {
        var command = command
        (command.output, command.error, command.grouping) = (.null, .null, .ownGroup)
        command.keepsGroup = true
        let child = try await ChildProcess.start(command)
        let result: Result<Void, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        _ = await child.terminateGroup(grace: .seconds(5))
        try result.get()
    }
}
