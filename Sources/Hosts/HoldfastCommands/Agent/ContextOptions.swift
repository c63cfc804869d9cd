import ArgumentParser
import HoldfastProcess

/// `--context`
struct ContextOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A value for the run's tools, which the model does not see. Repeatable.", valueName: "name=value"))
    var context: [String] = []

    func values() throws -> [String: String] { try Self.pairs(context, of: "--context") }

    static func pairs(_ given: [String], of option: String) throws -> [String: String] {
        var values: [String: String] = [:]
        for pair in given {
            let parts: [Substring] = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2 else { throw ValidationError("\(option) takes a name, = and a value.") }
            guard values.updateValue(String(parts[1]), forKey: String(parts[0])) == nil else {
                throw ValidationError("\(option) has \(parts[0].prefix(64)) twice.")
            }
        }
        return values
    }
}

/// `--secret`. Every user of the machine can read a command line, so it names a variable.
struct SecretOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A secret of the run's context, and the environment variable that holds it. Repeatable.",
            valueName: "name=variable"))
    var secret: [String] = []

    func values() throws -> [String: String] {
        var values: [String: String] = [:]
        for (name, variable) in try ContextOptions.pairs(secret, of: "--secret") {
            // The text after = may be the secret itself, so the message does not repeat it.
            guard let value = Environment.variable(variable), !value.isEmpty else {
                throw ValidationError("The variable of --secret \(name) is not set. Give its name, not its value.")
            }
            values[name] = value
        }
        return values
    }
}
