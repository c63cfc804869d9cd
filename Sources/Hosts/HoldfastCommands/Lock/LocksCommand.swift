import ArgumentParser

struct LocksCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "locks", abstract: "List held locks, revoke one, or remove the counters of unused names.",
        discussion: """
            Without a subcommand, it lists the held locks: see 'holdfast locks list --help'.

            Examples:
              holdfast locks
              holdfast locks revoke nightly-report
              holdfast locks forget --idle 7d
            """,
        subcommands: [LocksList.self, LocksRevoke.self, LocksForget.self], defaultSubcommand: LocksList.self)
}
