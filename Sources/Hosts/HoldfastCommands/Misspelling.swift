import ArgumentParser
import HoldfastAgentFiles

/// A word on the command line that stands where a subcommand is expected, but is none.
enum Misspelling {
    /// What to say about the first one; nil if there is none.
    static func complaint(about words: [String]) -> String? {
        var command: any ParsableCommand.Type = HoldfastCommand.self
        for word in words {
            let configuration = command.configuration
            let known = configuration.subcommands
            if known.isEmpty || configuration.defaultSubcommand != nil || word.hasPrefix("-") { return nil }
            if let next = known.first(where: { $0._commandName == word }) {
                command = next
                continue
            }
            let near = Spelling.nearest(to: word, in: known.map { $0._commandName })
            let hint = near.map { ". Did you mean '\($0)'?" } ?? ""
            return "there is no command '\(word.visible)'\(hint)"
        }
        return nil
    }
}
