import Foundation

extension Interface {
    /// A command line: commands are places, their options and arguments are lines. Hidden ones are for our own
    /// processes.
    init(_ dump: HelpDump) { add(dump.command, under: []) }

    private mutating func add(_ command: HelpDump.Command, under parents: [String]) {
        guard command.shouldDisplay ?? true else { return }
        for name in [command.commandName] + (command.aliases ?? []) {
            let path = parents + [name]
            let place = path.joined(separator: " ")
            add([], at: place)
            if let subcommand = command.defaultSubcommand { add("without a subcommand: \(subcommand)", at: place) }
            let arguments = (command.arguments ?? []).filter(\.shouldDisplay)
            for (index, argument) in arguments.filter({ $0.kind == "positional" }).enumerated() {
                add(argument.lines("argument \(index + 1)"), at: place)
            }
            for argument in arguments where argument.kind != "positional" {
                // The parser gives these to every command.
                for name in argument.names ?? [] where parents.isEmpty || !["help", "h", "version"].contains(name.name)
                {
                    add(argument.lines((name.kind == "long" ? "--" : "-") + name.name), at: place)
                }
            }
            for subcommand in command.subcommands ?? [] { add(subcommand, under: path) }
        }
    }
}

extension HelpDump.Argument {
    /// The promises about it under one of its names.
    fileprivate func lines(_ name: String) -> [String] {
        var lines = [(isOptional ? "" : Interface.demand) + name + (kind == "option" ? ": takes a value" : "")]
        if isRepeating { lines.append("\(name): may be repeated") }
        if let parsingStrategy, parsingStrategy != "default" { lines.append("\(name): parsed as \(parsingStrategy)") }
        if let defaultValue { lines.append("\(name): \(defaultValue) if not given") }
        return lines + (allValues ?? []).flatMap { $0.split(separator: ",") }.map { "\(name): may be \($0)" }
    }
}
