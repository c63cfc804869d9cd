package import ArgumentParser

/// The command `holdfast`. Each of its subcommands has its own file in this module.
package struct HoldfastCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "holdfast",
        abstract: "Durable agents, workflows and jobs, and locks with fencing tokens, on Redis.",
        discussion: """
            Examples:
              holdfast demo
              holdfast cluster up
              holdfast lock deploy -- make deploy
              holdfast cluster down

            Exit status:
              0    Success.
              1    An operation failed or a guarantee was violated.
              2    The command line is wrong.
              69   A server or program that the command needs is not available.
              75   Another client holds the lock, or the time limit is over. Try again.
              76   The lease was lost while the work ran.
              77   An agent's run waits for a person's decision.
              130  Interrupted.
            'holdfast lock' ends with the exit status of the command that it runs.

            Environment:
              HOLDFAST_DIR    The directory of a local cluster; see --dir.
              HOLDFAST_NODES  The URLs of the lock nodes; see --nodes.
              HOLDFAST_NODE_TIMEOUT
                              How long a client waits for a lock node.
                              Default: 0.5s, and 2s for the store.
              HOLDFAST_STORE  The URL of the store; see --store.
              HOLDFAST_ARCHIVE
                              The URL of the store's archive; see --archive.
              HOLDFAST_ENCRYPTION_KEYS
                              A file with the keys that encrypt the data of
                              runs, or these keys; see --encryption-keys.
              HOLDFAST_AUDIT  A file that gets the audit lines, or off.
                              Default: standard error.
              HOLDFAST_TLS_CA, HOLDFAST_TLS_CERT, HOLDFAST_TLS_KEY
                              The files for rediss:// URLs; see --tls-ca.
              HOLDFAST_EMBEDDED
                              How long the embedded cluster runs after its last
                              use, or off to forbid it. Default: 5min.
              HOLDFAST_LOG    The log level on standard error. Default: warning.
              HOLDFAST_STREAM_KIB
                              How much of each run's output a worker keeps for
                              readers. 0 sends none. Default: 4096.
              NO_COLOR        Switches off colours.
              OTEL_EXPORTER_OTLP_ENDPOINT
                              Sends traces to this OpenTelemetry collector.
            """,
        version: Version.text,
        groupedSubcommands: [
            CommandGroup(
                name: "Agent and workflow",
                subcommands: [RunsCommand.self, AgentCommand.self, EffectsCommand.self, DocumentsCommand.self]),
            CommandGroup(
                name: "Job",
                subcommands: [
                    EnqueueCommand.self, WorkerCommand.self, PoolCommand.self, CronCommand.self, InfoCommand.self,
                    JobCommand.self, QueueCommand.self, FailedCommand.self, LimitsCommand.self, WorkersCommand.self,
                ]),
            CommandGroup(name: "Lock", subcommands: [LockCommand.self, LocksCommand.self]),
            CommandGroup(
                name: "Server",
                subcommands: [
                    ClusterCommand.self, DoctorCommand.self, DashboardCommand.self, ServeCommand.self, MCPCommand.self,
                    BridgeCommand.self,
                ]),
            CommandGroup(
                name: "Test",
                subcommands: [DemoCommand.self, VerifyCommand.self, ChaosCommand.self, BenchCommand.self]),
        ])

    package init() {}
}
