import ArgumentParser
import Foundation
import HoldfastChaos
import HoldfastProcess
import HoldfastRuntime

struct ChaosNew: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "new", abstract: "Write a scenario for your own application.",
        discussion: """
            The scenario names the command of your worker, one that makes load, and one that judges your data. A run \
            starts the servers and your workers, and strikes both. It also checks that each accepted run ends or asks, \
            and that no unprotected call begins twice. See docs/verify/application-chaos.md.

            Examples:
              holdfast chaos new
              holdfast chaos new tests/checkout.yml
            """)

    @Argument(help: "The file to write.", completion: .file())
    var file: String = "chaos.yml"

    @OptionGroup var output: OutputOptions

    func run() async throws {
        guard !FileManager.default.fileExists(atPath: file) else {
            throw CommandFailure("\(file) exists already; give another name", code: .usage)
        }
        let url: URL = URL(filePath: file)
        do {
            try FileManager.default.createDirectory(
                at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(Application.example.utf8).write(to: url, options: .withoutOverwriting)
        } catch {
            throw CommandFailure("\(file) cannot be written: \(error.systemReason)", code: .usage)
        }
        try output.done(
            "Wrote \(file). Put your commands into it. Then run: holdfast chaos run \(file.shellWord)", ["file": file])
    }
}
