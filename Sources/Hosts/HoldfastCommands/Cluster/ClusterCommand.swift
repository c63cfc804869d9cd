import ArgumentParser
import HoldfastConnection

struct ClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Run Redis servers on this machine; set up and check lock clusters.",
        discussion: """
            'up' starts servers on this machine. Their data, logs and configuration are in one directory, which \
            identifies the cluster. 'init', 'doctor', 'admit' and 'move' work with servers anywhere.

            Examples:
              holdfast cluster up
              holdfast cluster up --nodes 3 --store 1 --dir /var/lib/holdfast
              holdfast cluster status --json
              holdfast cluster doctor --nodes redis://a,redis://b,redis://c
              holdfast cluster down
            """,
        subcommands: [
            ClusterUp.self, ClusterInit.self, ClusterStatusCommand.self, ClusterDoctor.self, ClusterAdmit.self,
            ClusterMove.self, ClusterMigrate.self, ClusterDown.self, ClusterPostgres.self, ClusterScript.self,
            ClusterKeep.self,
        ])
}

/// The directory that names a cluster.
struct ClusterDirectoryOption: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp(
            "The cluster's directory. Default: HOLDFAST_DIR, else the project's \(ProjectDirectory.name).",
            valueName: "dir"), completion: .directory)
    var dir: String?
}
