import HoldfastJSON
import HoldfastJobs
import HoldfastRuntime

/// JSON on the command line: the text itself, `@FILE`, or `-` for standard input. Linux limits one argument to 128 KiB.
/// JSON begins with neither of these characters, so there is no doubt what is meant.
enum GivenJSON {
    static let help = "as JSON, as @FILE, or as - for standard input"

    /// - Throws: `CommandFailure` if the file cannot be read, or is not JSON.
    static func text(_ argument: String) throws -> String {
        if let file = GivenFile.path(in: argument) {
            let text = try GivenFile.text(file)
            try JobPayload.checkDepth(of: text, as: GivenFile.name(file))
            do throws(TextError) { try JSONSyntax.check(text) } catch {
                throw CommandFailure("\(GivenFile.name(file)) is not JSON: \(error)", code: .usage)
            }
            return text
        }
        do throws(TextError) { return try String(given: argument.utf8) } catch {
            throw CommandFailure("an argument: \(error)", code: .usage)
        }
    }

    /// The last `--kwargs`, as with other options. Somebody may expect them to be merged.
    static func keywords(_ given: [String]) throws -> String? {
        if given.count > 1 { try Output.error.line("warning: only the last --kwargs counts; put all into one object") }
        return try given.last.map(text)
    }
}
