import ArgumentParser

struct LocksCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "locks", abstract: "List held locks, or remove the counters of names no longer used.",
        discussion: """
            Without a subcommand, it lists the held locks: see 'holdfast locks list --help'.

            Examples:
              holdfast locks
              holdfast locks forget --idle 7d
            """,
        subcommands: [LocksList.self, LocksForget.self], defaultSubcommand: LocksList.self)
}
