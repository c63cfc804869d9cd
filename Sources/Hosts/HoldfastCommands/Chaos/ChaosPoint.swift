import ArgumentParser
import HoldfastChaos

struct ChaosPoint: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "point", abstract: "Name a point in your worker at which a chaos run can strike.",
        discussion: """
            Run this command from a worker in any language, and wait for its end. A scenario with 'points: [app.NAME]' \
            then kills or pauses the worker there. Outside a chaos run the command does nothing. Python has \
            hf.chaos_point(NAME) for the same purpose. See docs/verify/application-chaos.md.

            Example:
              holdfast chaos point seat-read
            """)

    @Argument(help: "The name of the point, without 'app.'.")
    var name: String

    func run() { ApplicationWitness.reach(name) }
}
