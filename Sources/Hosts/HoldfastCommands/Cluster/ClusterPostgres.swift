import ArgumentParser
import HoldfastCluster
import HoldfastProcess

struct ClusterPostgres: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "postgres", abstract: "Run a command with a throw-away PostgreSQL server.",
        discussion: """
            Starts an empty server on a free port, and runs the command with its URL in DATABASE_URL. When the \
            command ends, the server stops and its data is deleted. PostgreSQL's initdb must be installed.

            Exit status: that of the command, or 69 if PostgreSQL is not installed.

            Examples:
              holdfast cluster postgres -- python clerks.py
              holdfast cluster postgres -- pytest
            """)

    @Argument(
        parsing: .postTerminator, help: "The command to run, after '--', with its arguments.", completion: .file())
    var command: [String]

    func validate() throws {
        if command.isEmpty { throw ValidationError("Give the command to run after '--'.") }
    }

    func run() async throws {
        guard TemporaryPostgres.isInstalled else {
            throw CommandFailure(
                "PostgreSQL's initdb is not installed: run 'make setup-python' in the clone, or install your "
                    + "system's PostgreSQL server", code: .unavailable)
        }
        try await endLikeChild {
            _ = try Executable.find(command[0])
            return try await TemporaryPostgres.with(runChild)
        }
    }

    private func runChild(with url: String) async throws -> HoldfastProcess.ExitStatus {
        var child = Command(command[0], Array(command.dropFirst()))
        child.environment = .inheritAnd(["DATABASE_URL": url])
        child.input = .inherit
        // The terminal sends control-C to the child too, and a program such as psql goes on after it.
        Interruption.current?.ignore { $0 == .interrupt && $0.wasTyped }
        let process = try await ChildProcess.start(child)
        do { return try await process.waitUnlessCancelled() } catch {
            await process.terminate(grace: .seconds(5))
            throw error
        }
    }
}
