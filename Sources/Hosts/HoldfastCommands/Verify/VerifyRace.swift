import ArgumentParser
import HoldfastProcess
import HoldfastRaces

/// `holdfast verify race`
struct VerifyRace: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "race", abstract: "Find the races of two commands that share Redis or PostgreSQL.",
        discussion: """
            Runs two command lines one after the other, to learn the right states. Then it holds each of them before \
            each command that it sends to a server, and lets the other one run. It does that again while the locks of \
            the held one expire. Each run must end in the state of a serial order.

            The programs can be in any language, and need no Holdfast. They must take their servers from REDIS_URL and \
            DATABASE_URL. Those servers are started for the test, unless you name test servers. See \
            docs/verify/application-races.md.

            Exit status: 0 no race was found, 1 a run has ended in a wrong state, 2 there is no verdict, or the \
            command line is wrong.

            Examples:
              holdfast verify race './deposit 10' './deposit 5' --setup ./reset --observe ./balance
              holdfast verify race ./buy ./buy --setup ./reset --observe ./stock --html race.html
              holdfast verify race ./buy ./buy --setup ./reset --observe ./stock --only a3b1
            """)

    @Argument(help: "The command line of caller A.")
    var first: String

    @Argument(help: "The command line of caller B.")
    var second: String

    @Option(help: ArgumentHelp("Resets all data before each run.", valueName: "command"))
    var setup: String

    @Option(help: ArgumentHelp("Prints the state to compare, or fails if a rule is broken.", valueName: "command"))
    var observe: String

    @Option(help: ArgumentHelp("How long the search goes on with more than one switch.", valueName: "seconds"))
    var budget: Double = 5

    @Option(help: ArgumentHelp("The longest time for one run.", valueName: "seconds"))
    var timeout: Double = 30

    @Flag(help: "Pass although a lease that expires leads to a wrong state.")
    var acceptExpiry: Bool = false

    @Option(help: ArgumentHelp("Run only the interleaving that a finding names.", valueName: "name"))
    var only: String?

    @OptionGroup var servers: TestServerOptions
    @OptionGroup var common: VerifyOptions
    @OptionGroup var output: OutputOptions
    @ParentCommand var parent: VerifyCommand

    func validate() throws {
        if [first, second, setup, observe].contains("") { throw ValidationError("A command line is empty.") }
        // The parser accepts the options of 'holdfast verify' here too.
        if parent.hasOptionsForLocks {
            throw ValidationError(
                "An option of 'holdfast verify' does not apply to races. They have --budget, --accept-expiry, "
                    + "--test-redis and --test-postgres.")
        }
    }

    func run() async throws { try await judging(verify) }

    private func verify() async throws {
        let options = try RaceOptions(budget: budget, timeout: timeout, acceptsExpiry: acceptExpiry, only: only)
        try OutputFile.check([common.junit, common.html].compactMap(\.self))
        let report: RaceReport = try await servers.use { servers in
            try output.remark("Running the two commands one after the other, and then interleaved.")
            return try await servers.race(commands: first, second, setup: setup, observe: observe, options: options)
        }
        try conclude(report.verdict, files: [(common.junit, { report.junit }), (common.html, { report.html })]) {
            if output.json { return try Output.standard.json(report) }
            if !output.quiet || !report.hasPassed { try Output.standard.line(report.description) }
        }
    }
}

/// The child process of Python's fixture `holdfast_race`.
struct VerifyRaceHost: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "race-host", abstract: "Search the races of the parent's functions.", shouldDisplay: false)

    @OptionGroup var servers: TestServerOptions

    func run() async throws { try await servers.use { try await RaceHost($0).run() } }
}

/// The servers that the user declares to be for tests. The usual variables may name production, so they do not count.
struct TestServerOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A Redis that is only for tests. Default: HOLDFAST_TEST_REDIS, or a new one.", valueName: "url"))
    var testRedis: String?

    @Option(
        help: ArgumentHelp(
            "A PostgreSQL that is only for tests, or 'none'. Default: HOLDFAST_TEST_POSTGRES, or a new one.",
            valueName: "url"))
    var testPostgres: String?

    func use<Value>(_ body: (RaceServers) async throws -> Value) async throws -> Value {
        func variable(_ name: String) -> String? { Environment.variable(name).flatMap { $0.isEmpty ? nil : $0 } }
        return try await RaceServers.with(
            testRedis: testRedis ?? variable("HOLDFAST_TEST_REDIS"),
            testPostgres: testPostgres ?? variable("HOLDFAST_TEST_POSTGRES"), body)
    }
}
