import ArgumentParser
import HoldfastGateway

/// The limits of a new token.
struct TokenLimitOptions: ParsableArguments {
    private static func help(_ what: String) -> ArgumentHelp {
        ArgumentHelp("\(what) May be repeated.", valueName: "name")
    }

    @Option(help: help("An agent whose runs it reaches.")) var agent: [String] = []
    @Option(help: help("A queue whose jobs it reaches.")) var queue: [String] = []
    @Option(help: help("With --queue: a function that it may enqueue. Default: all.")) var function: [String] = []
    @Option(help: help("A lock that it reaches.")) var lock: [String] = []
    @Option(help: help("A fenced value that it reaches.")) var value: [String] = []
    @Option(help: help("A collection of documents that it reaches.")) var collection: [String] = []
    @Option(help: help("A namespace of facts that it reaches.")) var memory: [String] = []

    @Flag(help: "It reaches only the runs that were started under its name.")
    var ownRuns: Bool = false

    @Option(
        help: ArgumentHelp(
            "It starts and reaches only runs with this value in their context. May be repeated for other names.",
            valueName: "name=value"))
    var context: [String] = []

    func validate() throws {
        _ = try limits()
        if !function.isEmpty, queue.isEmpty { throw ValidationError("--function needs --queue.") }
    }

    func limits() throws -> TokenLimits {
        TokenLimits(
            [
                .agent: agent, .queue: queue, .function: function, .lock: lock, .value: value, .collection: collection,
                .memory: memory,
            ], ownRuns: ownRuns, context: try ContextOptions.pairs(context, of: "--context"))
    }
}
