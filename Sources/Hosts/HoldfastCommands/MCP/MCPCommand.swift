import ArgumentParser
import HoldfastConnection
import HoldfastLocks
import HoldfastMCP
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

struct MCPCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mcp", abstract: "Offer locks, shared values and jobs to an agent host (MCP).",
        discussion: """
            An agent host starts this program and talks to it over standard input and output, in the Model Context \
            Protocol. Locks that the host takes are renewed while it lives. They are released when its input ends; if \
            this program is killed, they end within \(HoldfastTools.lockSeconds) seconds.

            Examples:
              holdfast mcp --nodes redis://a,redis://b,redis://c --store redis://s
              holdfast mcp --tools jobs --store redis://s
            """)

    @Option(
        help: ArgumentHelp(
            "What to offer.", discussion: "Jobs need the store. Locks need lock nodes, or else the store."))
    var tools = OfferedTools.all

    @OptionGroup var jobs: JobGuardOptions
    @OptionGroup var connection: ConnectionOptions

    func run() async throws {
        let input = try StandardInput()
        let output = try StandardOutput()
        try await withLocks { locks in
            guard tools != .locks else { return try await serve(locks, nil, input, output) }
            try await connection.withJobsClient { try await serve(locks, $0, input, output) }
        }
    }

    /// - Parameter body: Gets nil if locks are not offered.
    private func withLocks(_ body: (LockCluster?) async throws -> Void) async throws {
        guard tools != .jobs else { return try await body(nil) }
        let configuration = try connection.lockConfiguration()
        let locks = try await connection.openLocks(configuration, transport: connection.transport)
        try await withCleanUp({ await locks.close() }) { try await body(locks) }
    }

    private func serve(
        _ locks: LockCluster?, _ store: RedisClient?, _ input: StandardInput, _ output: StandardOutput
    ) async throws {
        let tools = HoldfastTools(locks: locks, store: store, keys: try .configured(), jobs: jobs.jobGuard)
        let server = try MCPServer(
            name: "holdfast", version: Version.release, instructions: HoldfastTools.instructions, tools: tools.all)
        try await withCleanUp({ await tools.close() }) {
            try await server.serve(read: { try await input.read() }, write: output.write)
        }
    }
}

/// What `holdfast mcp` offers.
enum OfferedTools: String, ExpressibleByArgument, CaseIterable {
    case all, locks, jobs
}
