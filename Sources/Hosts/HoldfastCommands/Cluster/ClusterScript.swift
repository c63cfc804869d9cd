import ArgumentParser
import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis

struct ClusterScript: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "script", abstract: "Print a Lua script that Holdfast runs on the servers, for a review.",
        discussion: """
            Prints the script's contract: its keys, its arguments, its replies, and what is atomic. Then comes the \
            whole script, with names such as $field.token for its keys, fields, arguments and replies. \
            A comment before each fragment says where it is declared, what it needs and what it defines. \
            The end lists the Lua that each name stands for. Without a name, the command lists the scripts of locks, \
            jobs and runs.

            Examples:
              holdfast cluster script
              holdfast cluster script locks/grant
              holdfast cluster script jobs/take --sent | sha1sum
            """)

    @Argument(help: "The script, as the list names it.")
    var name: String?

    @Flag(help: "Print the exact text that the servers get. Its SHA-1 is the digest that EVALSHA names.")
    var sent: Bool = false

    func run() throws {
        let groups: KeyValuePairs<String, [RedisScript]> = [
            "locks": LockScripts.catalogue, "jobs": JobScripts.catalogue,
            "runs": RunScripts.catalogue + ArchiveScripts.catalogue,
        ]
        let scripts = groups.flatMap { group, scripts in scripts.map { (name: "\(group)/\($0.name)", script: $0) } }
        guard let name else { return try Output.standard.line(scripts.map(\.name).sorted().joined(separator: "\n")) }
        guard let script = scripts.first(where: { $0.name == name })?.script else {
            let meant = scripts.filter { $0.script.name == name }.map(\.name).joined(separator: " or ")
            let advice = meant.isEmpty ? "'holdfast cluster script' lists them" : "write \(meant)"
            throw CommandFailure("there is no script '\(name)': \(advice)", code: .usage)
        }
        try Output.standard.write(sent ? script.source : ScriptListing.text(of: script) + "\n")
    }
}
