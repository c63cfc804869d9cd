import Foundation

enum Confirmation {
    /// Asks on a terminal. A command calls this unless it was given --yes.
    /// - Throws: ``CommandFailure`` without a terminal, and for every answer but yes.
    static func require(_ warning: String) throws {
        guard isatty(STDIN_FILENO) == 1 else {
            throw CommandFailure("this needs a confirmation: run it on a terminal, or give --yes", code: .usage)
        }
        try Output.error.write("\(warning) Continue? Type yes: ")
        guard try Interruption.reading({ readLine() })?.trimmingCharacters(in: .whitespaces) == "yes" else {
            throw CommandFailure("not confirmed; nothing was changed")
        }
    }
}
