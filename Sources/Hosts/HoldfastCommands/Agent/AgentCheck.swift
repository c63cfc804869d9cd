import ArgumentParser
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastProcess

/// `holdfast agent check`
struct AgentCheck: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Check agent files: every mistake with its line, and how to correct it.",
        discussion: """
            Exit status: 0 all files are correct, 2 one is not.

            Examples:
              holdfast agent check clerk.yml
              holdfast agent check ./agents/
              holdfast agent check --schema > agent.schema.json
            """)

    @Argument(help: "Agent files, or folders with agent files.", completion: .file())
    var paths: [String] = []

    @Flag(help: "Print the JSON schema of agent files, for editors.")
    var schema = false

    @OptionGroup var output: OutputOptions

    func validate() throws {
        if schema == !paths.isEmpty { throw ValidationError("Give agent files, or --schema alone.") }
    }

    private struct Row: Encodable {
        var file: String
        var agent: String
        var tools: [String]
        /// Variables that the agent needs and that are not set here.
        var missing: [String]
        /// Remarks on settings that are valid, but probably not wanted.
        var advice: [String]
    }

    func run() async throws {
        if schema { return try Output.standard.json(AgentFile.schema) }
        var problems: [String] = []
        var rows: [Row] = []
        for path in paths {
            do throws(AgentFolderError) {
                for file in try AgentFile.all(in: path) {
                    let agent = file.description
                    let missing = agent.variables.filter { (Environment.variable($0) ?? "").isEmpty }
                    rows.append(
                        Row(
                            file: file.path, agent: agent.name, tools: agent.toolNames, missing: missing,
                            advice: agent.undeclaredSharing))
                }
            } catch {
                problems += error.lines
            }
        }
        if output.json, problems.isEmpty { try Output.standard.json(rows) }
        for row in rows {
            let variables = row.missing.isEmpty ? "" : "; not set here: \(row.missing.joined(separator: ", "))"
            let tools = row.tools.isEmpty ? "" : " with the tools \(row.tools.joined(separator: ", "))"
            try output.remark("\(row.file): correct. It describes the agent \(row.agent)\(tools)\(variables)")
            for line in row.advice { try output.remark("\(row.file): note: \(line)") }
        }
        if !problems.isEmpty {
            throw CommandFailure(
                "\(problems.count) \(problems.count == 1 ? "mistake" : "mistakes")\n"
                    + problems.joined(separator: "\n"), code: .usage)
        }
    }
}
