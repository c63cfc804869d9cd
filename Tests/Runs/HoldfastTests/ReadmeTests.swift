import Checkout
import Foundation
import HoldfastProcess
import Testing

/// The Swift example of the README is the program `Chairs`.
@Suite struct ReadmeTests {
    @Test func theExampleIsTheOneThatRuns() throws {
        let example = Checkout.root.appending(path: "Examples/Chairs/main.swift")
        let source = try String(contentsOf: example, encoding: .utf8)
        let readme = try String(contentsOf: Checkout.root.appending(path: "README.md"), encoding: .utf8)
        #expect(readme.contains("```swift\n\(source)```"), "copy the example into README.md")
    }

    @Test(.timeLimit(.minutes(2))) func theExampleDoesWhatItSays() async throws {
        let programs = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        var command = Command(programs.appending(path: "Chairs").path)
        command.output = .pipe
        let process = try await ChildProcess.start(command)
        let printed = String(decoding: try await process.output?.readAll() ?? [], as: UTF8.self)
        #expect(await process.wait() == .exited(0) && printed == "chairs: 9\n")
    }
}
