import HoldfastJobs
import HoldfastPrograms
import HoldfastRuntime

/// The call of a function, as the command line has it.
enum GivenFunction {
    /// - Throws: ``CommandFailure`` if an argument or a program stands in the place of the function.
    static func payload(_ function: String, arguments: [String], keywords: String?) throws -> JobPayload {
        if function.hasPrefix("@") || (try? JSONSyntax.check(function)) != nil && function.first?.isLetter == false {
            throw CommandFailure(
                "\(function.prefix(80)) stands in the place of the function: a word before it is missing", code: .usage)
        }
        if ["/", "./", "../", "~/"].contains(where: function.hasPrefix) {
            throw CommandFailure(
                "\(function) is a path, and a function is expected, not a command. The function \(CommandJob.function) "
                    + "runs one: \(CommandJob.function) '\"\(function)\"'", code: .usage)
        }
        return try JobPayload(
            function: function, argumentsJSON: arguments.map(GivenJSON.text), keywordsJSON: keywords.map(GivenJSON.text)
        )
    }
}
