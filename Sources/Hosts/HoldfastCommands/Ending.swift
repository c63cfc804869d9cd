import ArgumentParser

/// How an error ends the process: with an exit status and a message.
struct Ending: Equatable {
    var code: ExitCode
    /// The text for standard output: the help or the version.
    var output: String?
    /// The message for standard error.
    var complaint: String?

    static func of(_ error: any Error) -> Ending {
        switch error {
        case is ClosedOutput: Ending(code: .ok)
        case is CancellationError: Ending(code: .interrupted, complaint: "holdfast: interrupted")
        case let failure as CommandFailure: Ending(code: failure.code, complaint: "holdfast: \(failure.sentence)")
        case let explained as any ExplainedFailure:
            Ending(code: explained.exitCode, complaint: "holdfast: \(explained)")
        default: parsing(error)
        }
    }

    /// Errors of the argument parser, and unexpected ones.
    private static func parsing(_ error: any Error) -> Ending {
        let parserCode = HoldfastCommand.exitCode(for: error)
        if parserCode == .success {
            return Ending(code: .ok, output: HelpOrder.commandsFirst(in: HoldfastCommand.fullMessage(for: error)))
        }
        if parserCode == .validationFailure {
            let full = HoldfastCommand.fullMessage(for: error).split(separator: "\n", omittingEmptySubsequences: false)
            let usage = full.filter { $0.hasPrefix("Usage:") || $0.hasPrefix("  See '") }
            let words = (try? GivenArguments.texts(GivenArguments.words)) ?? []
            var sentence = "holdfast: \(Misspelling.complaint(about: words) ?? HoldfastCommand.message(for: error))"
            // The parser names the option, but not what its values look like.
            if sentence.contains("' is invalid for '"), sentence.hasSuffix("<time>'") {
                sentence += ": write it like 500ms, 30s, 5min, 1h30m or 7d, up to 30 years"
            }
            return Ending(code: .usage, complaint: ([sentence] + usage.map(String.init)).joined(separator: "\n"))
        }
        if let code = error as? ArgumentParser.ExitCode { return Ending(code: ExitCode(rawValue: code.rawValue)) }
        return Ending(code: .failed, complaint: "holdfast: \(error)")
    }
}
