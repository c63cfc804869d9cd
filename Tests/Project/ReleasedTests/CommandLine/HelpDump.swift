/// The parts that we read of `holdfast --experimental-dump-help`: ArgumentParser's description of a command line.
struct HelpDump: Decodable, Sendable {
    struct Command: Decodable, Sendable {
        var commandName: String
        var shouldDisplay: Bool?
        var defaultSubcommand: String?
        var aliases: [String]?
        var subcommands: [Command]?
        var arguments: [Argument]?
    }

    struct Argument: Decodable, Sendable {
        struct Name: Decodable, Sendable {
            var kind: String
            var name: String
        }

        /// `positional`, `option` or `flag`.
        var kind: String
        var shouldDisplay: Bool
        var isOptional: Bool
        var isRepeating: Bool
        var parsingStrategy: String?
        var names: [Name]?
        var defaultValue: String?
        var allValues: [String]?
    }

    var command: Command
}
