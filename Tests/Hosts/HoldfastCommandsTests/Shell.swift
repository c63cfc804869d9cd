import HoldfastCluster

/// Runs a script in bash, in the directory of the cluster. `$HF` is the program.
func shell(_ script: String, _ cluster: LocalCluster) async throws -> Invocation {
    try await Invocation.run(
        ["-c", script], variables: ["HF": CommandLineTests.path, "HOLDFAST_DIR": cluster.directory],
        in: cluster.directory, program: "bash")
}
