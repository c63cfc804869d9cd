import Foundation
import HoldfastProcess
import TestWorld
import Testing

@testable import HoldfastGateway

@Suite(.timeLimit(.minutes(2))) struct ServeTokenTests {
    private static let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        .appending(path: "holdfast").path

    @Test func theCommandTiesATokenToAContext() async throws {
        try await withTemporaryDirectory { directory in
            let file = "\(directory)/tokens"
            for (pair, isValid) in [("customer=a=b c", true), ("customer", false), ("customer=", false)] {
                var command = Command(Self.program, ["serve", "token", "ann", "--file", file, "--context", pair])
                (command.output, command.error) = (.null, .null)
                let status = try await ChildProcess.start(command).wait()
                #expect(status == .exited(isValid ? 0 : 2), "\(pair)")
            }
            let lines = try String(contentsOfFile: file, encoding: .utf8).split(separator: "\n")
            let limits = try lines.map { try AccessToken(line: $0).limits }
            #expect(limits == [TokenLimits(context: ["customer": "a=b c"])])
        }
    }
}
