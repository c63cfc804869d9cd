import ArgumentParser
import HoldfastAgents

/// The exceptions to the rule that clients reach no internal jobs.
struct JobGuardOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Let clients enqueue this function, although it is Holdfast's own or stands behind an approval. "
                + "May be repeated.", valueName: "name"))
    var allowFunction: [String] = []

    @Option(help: ArgumentHelp("Let clients use this queue of Holdfast's own. May be repeated.", valueName: "name"))
    var allowQueue: [String] = []

    var jobGuard: JobGuard { JobGuard(allowedFunctions: Set(allowFunction), allowedQueues: Set(allowQueue)) }
}
