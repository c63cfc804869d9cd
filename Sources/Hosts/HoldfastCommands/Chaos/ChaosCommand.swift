import ArgumentParser

struct ChaosCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chaos", abstract: "Inject faults on purpose, and check that the guarantees still hold.",
        discussion: """
            A scenario is a YAML file: it declares what runs, which faults are injected and what must still hold. It \
            runs one of Holdfast's own workloads, or your application. docs/reference/chaos.md describes the format. \
            Each run starts its own servers and workers on this machine.

            Exit status: 0 every guarantee held, 1 a guarantee was violated or a mutant survived, 2 the result is \
            undecided or the command line is wrong.

            Examples:
              holdfast chaos new
              holdfast chaos list
              holdfast chaos check my-scenario.yml
              holdfast chaos run chaos/counter.yml --seed 7
            """,
        subcommands: [
            ChaosNew.self, ChaosList.self, ChaosCheck.self, ChaosRunCommand.self, ChaosReplay.self, ChaosReport.self,
            ChaosPoint.self, ChaosWorkerCommand.self, ChaosAdapterCommand.self, ChaosClientCommand.self,
            ChaosProgramCommand.self,
        ])
}
