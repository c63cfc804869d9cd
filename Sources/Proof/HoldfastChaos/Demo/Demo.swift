package import HoldfastRuntime

/// The demonstration: agents change a shared ledger while their workers and lock nodes are killed and paused. Then the
/// ledger is audited. It is an ordinary chaos run whose scenario is made from the options. Before it, agents race for
/// one balance, without and with `reads` and `writes`.
package struct Demo: Sendable {
    private let configuration: DemoConfiguration
    private let runtime: any Runtime
    private let watch: @Sendable (ChaosSnapshot) -> Void
    /// Called with the verdict while the servers still run, which end when it returns.
    package var beforeEnd: @Sendable (DemoVerdict) async -> Void = { _ in }

    /// - Parameter watch: Called with the current state a few times a second.
    package init(
        _ configuration: DemoConfiguration, runtime: any Runtime = LiveRuntime(),
        watch: @escaping @Sendable (ChaosSnapshot) -> Void = { _ in }
    ) {
        self.configuration = configuration
        self.runtime = runtime
        self.watch = watch
    }

    /// Starts the servers and workers, injects the faults, stops everything, and judges the result. No process is left
    /// running, even after an error.
    /// - Throws: ``ChaosError``, ``ClusterError`` or another error when the demonstration could not be run.
    package func run() async throws -> DemoVerdict {
        try configuration.validate()
        let race: DemoRace = try await DemoRace.play(runtime: runtime)
        var run = ChaosRun(configuration.scenario, configuration.options, runtime: runtime, watch: watch)
        run.beforeEnd = { [beforeEnd] result in await beforeEnd(DemoVerdict(result, race)) }
        return DemoVerdict(try await run.run().result, race)
    }
}
