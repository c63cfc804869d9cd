import ArgumentParser
import HoldfastHistory
import HoldfastProcess
import HoldfastRaces

/// `holdfast verify race`
struct VerifyRace: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "race", abstract: "Find the races of two commands that share Redis or PostgreSQL.",
        discussion: """
            Runs two command lines one after the other, to learn the right states. Then it holds each of them before \
            each command that it sends to a server, and lets the other one run. It does that again while the locks of \
            the held one expire, or with other faults. Each run must end as a serial order does.

            The programs can be in any language, and need no Holdfast. They must take their servers from REDIS_URL and \
            DATABASE_URL. Those servers are started for the test, unless you name test servers. See \
            docs/verify/races.md.

            A caller's answer is what it prints, and the class of its error is its exit status. In the interleaving \
            a3b1, A takes three steps and then B begins. A caller's start is its first step.

            Exit status: 0 no race was found, 1 a run has ended wrongly, 2 there is no verdict, or the \
            command line is wrong.

            Examples:
              holdfast verify race './deposit 10' './deposit 5' --setup ./reset \\
                --observe ./balance
              holdfast verify race ./buy ./buy --setup ./reset --observe ./stock \\
                --html race.html
              holdfast verify race ./buy ./buy --setup ./reset --observe ./stock \\
                --only a3b1
              holdfast verify race ./buy ./buy --setup ./reset --observe ./stock \\
                --lock-nodes 5 --refusal 75
              holdfast verify race ./pay ./pay --setup ./reset --observe ./paid \\
                --fault crash --fault retry
              holdfast verify race ./post ./post --setup ./reset --observe ./stock \\
                --serve 'flask run -p $PORT'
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

    @Option(
        help: ArgumentHelp(
            "Start so many nodes for a Redlock, in REDIS_NODES, and for Holdfast, in HOLDFAST_NODES.",
            valueName: "count"))
    var lockNodes: Int?

    @Option(
        help: ArgumentHelp(
            "A fault to inject: \(RaceFault.allCases.map(\.rawValue).joined(separator: ", ")), or 'none'. Repeat it "
                + "for more. Default: expiry, and with --lock-nodes the next three.", valueName: "kind"),
        completion: .list(RaceFault.allCases.map(\.rawValue)))
    var fault: [String] = []

    @Option(
        help: ArgumentHelp(
            "An exit status or an output with which a caller may refuse its work. Repeat it for more. Any "
                + "other that no serial order has is a finding.", valueName: "result"))
    var refusal: [String] = []

    @Option(
        help: ArgumentHelp(
            "A web server to keep for the whole test. It listens at PORT, and the other commands get SERVER_URL.",
            valueName: "command"))
    var serve: String?

    @OptionGroup var servers: TestServerOptions
    @OptionGroup var common: VerifyOptions
    @OptionGroup var output: OutputOptions
    @ParentCommand var parent: VerifyCommand

    func validate() throws {
        if [first, second, setup, observe, serve].contains("") { throw ValidationError("A command line is empty.") }
        if common.partial.acceptPartial {
            throw ValidationError("--accept-partial does not apply: this search makes all runs that a pass needs.")
        }
        // The parser accepts the options of 'holdfast verify' here too.
        if parent.hasOptionsForLocks {
            throw ValidationError(
                "An option of 'holdfast verify' does not apply to races. They have --budget, --accept-expiry, "
                    + "--fault, --lock-nodes, --test-redis and --test-postgres.")
        }
    }

    func run() async throws { try await judging(verify) }

    private func verify() async throws {
        let options = try RaceOptions(
            budget: budget, timeout: timeout, acceptsExpiry: acceptExpiry, only: only,
            faults: fault.isEmpty ? nil : fault.filter { $0 != "none" })
        try OutputFile.check([common.junit, common.html].compactMap(\.self))
        func search(on servers: RaceServers) async throws -> RaceReport {
            try output.remark("Running the two commands one after the other, and then interleaved.")
            return try await servers.race(
                commands: first, second, setup: setup, observe: observe, serve: serve,
                refusals: Set(refusal), options: options)
        }
        let report: RaceReport = try await servers.use { servers in
            guard let lockNodes else { return try await search(on: servers) }
            return try await servers.withNodes(lockNodes, search)
        }
        try conclude(
            Conclusion(report.verdict), files: [(common.junit, { report.junit }), (common.html, { report.html })]
        ) {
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
