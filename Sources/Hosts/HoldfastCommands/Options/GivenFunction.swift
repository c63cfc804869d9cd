import HoldfastJSON
import HoldfastPrograms

/// The name of a function, as the command line has it.
enum GivenFunction {
    /// Why the word is probably an argument or a program. Nil for a likely name.
    static func doubt(about function: String) -> String? {
        if function.hasPrefix("@") || (try? JSONSyntax.check(function)) != nil && function.first?.isLetter == false {
            return "\(function.prefix(80)) stands in the place of the function: a word before it is missing"
        }
        guard ["/", "./", "../", "~/"].contains(where: function.hasPrefix) else { return nil }
        return "\(function) is a path, and a function is expected, not a command. The function \(CommandJob.function) "
            + "runs one: \(CommandJob.function) '\"\(function)\"'"
    }

    /// Only a warning, because a handler may have any name.
    static func warn(about function: String) throws {
        if let doubt = doubt(about: function) { try Output.error.line("warning: \(doubt)".visible) }
    }
}
