import Foundation

/// A part of ArgumentParser's description of the command line.
struct CommandDescription: Decodable {
    struct Completion: Decodable {}

    struct Argument: Decodable {
        var valueName: String?
        var completionKind: Completion?
    }

    private struct Dump: Decodable { var command: CommandDescription }

    /// The program needs seconds to print it, so the tests share it.
    static let holdfast = Task {
        let dump = try await Invocation.run(["--experimental-dump-help"])
        return try JSONDecoder().decode(Dump.self, from: Data(dump.output.utf8)).command
    }

    var commandName: String
    var discussion: String?
    var arguments: [Argument]?
    var subcommands: [CommandDescription]?

    var paths: [[String]] { [[commandName]] + (subcommands ?? []).flatMap(\.paths).map { [commandName] + $0 } }

    var examples: [Substring] {
        let own = (discussion ?? "").split(separator: "\n", omittingEmptySubsequences: false)
            .drop { $0 != "Examples:" }.prefix { !$0.isEmpty }
        return own + (subcommands ?? []).flatMap(\.examples)
    }
}
