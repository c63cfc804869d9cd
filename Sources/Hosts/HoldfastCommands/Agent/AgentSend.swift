import ArgumentParser
import HoldfastAgents

/// `holdfast agent send`
struct AgentSend: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "send", abstract: "Send an event to a run. A workflow keeps it until its code receives it.",
        discussion: """
            An agent's model gets the event with the next request.

            Examples:
              holdfast agent send order-7 shipped
              holdfast agent send order-7 paid '{"cents": 1200}' --key payment-81
            """)

    static let keyHelp: ArgumentHelp = "An idempotency key. Repeating the command with it sends nothing again."

    struct Report: Encodable {
        let run: String
        let new: Bool
    }

    @Argument(help: "The run's id.")
    var id: String

    @Argument(help: "The event's name.")
    var name: String

    @Argument(help: "The event's data, as JSON.")
    var data: String = "null"

    @Option(help: AgentSend.keyHelp)
    var key: String?

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws { _ = try json() }

    func run() async throws {
        let data: JSONValue = try json()
        let isNew: Bool = try await connection.withAgentRuns {
            try await $0.send(name, data, to: id, key: key, by: ConnectionOptions.person)
        }
        try output.done(isNew ? "event sent to \(id)" : "\(id) already has this event", Report(run: id, new: isNew))
    }

    private func json() throws -> JSONValue {
        do { return try JSONValue(exactly: data) } catch {
            throw ValidationError("The data is \(error). A text needs double quotes: '\"yes\"'.")
        }
    }
}
