import ArgumentParser
import Foundation
import HoldfastRuntime

extension Scenario: ExpressibleByArgument {}

extension Mutant: ExpressibleByArgument {}

@main
struct Simulator: ParsableCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "scripts/simulate.sh", abstract: "Simulate Holdfast deterministically, beside real Redis servers.",
        discussion: """
            A seed decides the work, the faults and the order of all tasks, so it repeats exactly with the same code \
            and the same Redis. Tests/Simulation/README.md describes the scenarios.

            Exit status: 0 all is right, 1 a promise was broken, a mutant has survived or a rare path was missed.

            Examples:
              scripts/simulate.sh --seeds 1000
              scripts/simulate.sh locks --seed 873 --trace
              scripts/simulate.sh --optimized --seeds 10000
              scripts/simulate.sh --mutants
              scripts/simulate.sh --mutant naive-token --seed 12 --seeds 1
            """)

    /// From so many seeds on, each rare path must have been reached.
    private static let longRun: Int = 300
    private static let storyLines: Int = 40
    /// How this build is started. The optimiser removes suspension points, so a seed holds only for its build.
    private static let command: String = ProcessInfo.processInfo.environment["SIMULATOR_COMMAND"] ?? "simulator"

    @Argument(help: "The scenarios. Default: all.")
    var scenarios: [Scenario] = []

    @Option(help: "The first seed.")
    var seed: UInt64 = 1

    @Option(help: "The number of seeds of each scenario. Default: 1, and 2000 for a mutant.")
    var seeds: Int?

    @Flag(help: "Simulate each seed twice, and fail unless its traces are equal.")
    var twice: Bool = false

    @Flag(help: "Search for each mutant of the scenarios.")
    var mutants: Bool = false

    @Option(help: "Search for this mutant, and tell its story.")
    var mutant: Mutant?

    @Flag(help: "Print each request and reply.")
    var trace: Bool = false

    @Option(help: "How many seeds run at once.")
    var jobs: Int = ProcessInfo.processInfo.activeProcessorCount

    func validate() throws {
        guard (1...10_000_000).contains(seeds ?? 1), jobs > 0, seed < 1 << 62 else {
            throw ValidationError("--seeds must be 1 to 10000000, --jobs at least 1, and --seed below 2^62.")
        }
    }

    func run() throws {
        guard ProcessInfo.processInfo.environment["SWIFT_DETERMINISTIC_HASHING"] != nil else {
            throw ValidationError("Start it with scripts/simulate.sh, which fixes the order of Swift's dictionaries.")
        }
        signal(SIGPIPE, SIG_IGN)
        try captureTasks()
        var template = Array("\(FileManager.default.temporaryDirectory.path)/simulator-XXXXXX".utf8CString)
        guard let directory = mkdtemp(&template).map({ String(cString: $0) }) else { throw POSIXError(.EACCES) }
        defer { try? FileManager.default.removeItem(atPath: directory) }
        Server.library = try compileLibrary(in: directory)
        let chosen = scenarios.isEmpty ? Scenario.allCases : scenarios
        let hunted = mutant.map { [$0] } ?? Mutant.allCases.filter { mutants && chosen.contains($0.target.scenario) }
        let batches =
            mutant != nil || mutants
            ? hunted.map { Batch(scenario: $0.target.scenario, mutant: $0, directory: directory, jobs: jobs) }
            : chosen.map { Batch(scenario: $0, mutant: nil, directory: directory, jobs: jobs) }
        let failures = batches.count { batch in
            var batch = batch
            batch.isTraced = trace
            var status: Int32 = 0
            waitpid(forked { batch.mutant.map { hunt($0, in: batch) } ?? search(batch) }, &status, 0)
            return status != 0
        }
        print("\(batches.count - failures) passed, \(failures) failed")
        if failures > 0 { throw ExitCode.failure }
    }

    private func compileLibrary(in directory: String) throws -> String {
        try Data(PackageResources.lockstep_c_txt).write(to: URL(filePath: "\(directory)/lockstep.c"))
        let words = ["cc", "-O2", "-shared", "-fPIC", "-o", "\(directory)/lockstep.so", "\(directory)/lockstep.c"]
        var status: Int32 = 0
        waitpid(spawn(words, variables: ProcessInfo.processInfo.environment.map { "\($0)=\($1)" }), &status, 0)
        guard status == 0 else { throw Unexpected("cc cannot compile lockstep.c.txt") }
        return "\(directory)/lockstep.so"
    }

    private func search(_ batch: Batch) -> Bool {
        let began = LiveRuntime().now
        let count = seeds ?? 1
        var reached: Set<String> = []
        var failures = 0
        var last: SeedResult?
        batch.run((seed..<seed + UInt64(count)).flatMap { twice ? [$0, $0] : [$0] }) { result in
            var result = result
            defer { last = result }
            if last?.seed == result.seed, last?.digest != result.digest {
                result.violations.append(BrokenPromise(promise: .simulation, text: "two traces of the seed differ"))
            }
            reached.formUnion(result.reached)
            if !result.violations.isEmpty {
                failures += 1
                tell(result, of: batch, withStory: failures == 1)
            }
            let done = Int(result.seed - seed) + 1
            if done % 500 == 0, done < count { print("\(batch.scenario): \(done) of \(count) seeds") }
            fflush(nil)
            return failures < 10
        }
        let missed =
            count >= Self.longRun && failures == 0 ? batch.scenario.rarePaths.filter { !reached.contains($0) } : []
        if !missed.isEmpty { print("\(batch.scenario): no seed has reached: \(missed.joined(separator: ", "))") }
        let done = Int((last?.seed ?? seed) - seed) + 1
        let rate = Double(done) / began.duration(to: LiveRuntime().now).seconds
        let speed = "\((rate * 10).rounded() / 10) seeds a second"
        print("\(batch.scenario): \(failures) of \(done) seeds have failed, at \(speed)")
        return failures == 0 && missed.isEmpty
    }

    private func hunt(_ hunted: Mutant, in batch: Batch) -> Bool {
        let count = seeds ?? 2000
        var found: SeedResult?
        var hasMutated = false
        batch.run(Array(seed..<seed + UInt64(count))) { result in
            hasMutated = hasMutated || result.hasMutated
            if result.violations.contains(where: { hunted.target.promises.contains($0.promise) }) { found = result }
            return found == nil
        }
        guard let found else {
            let hint = hasMutated || hunted.changes().isEmpty ? "" : ", and no script has the line that it changes"
            print("\(hunted.rawValue): it has survived \(count) seeds\(hint)")
            return false
        }
        if mutant != nil { tell(found, of: batch, withStory: true) }
        print("\(hunted.rawValue): found by seed \(found.seed) of \(batch.scenario)")
        return true
    }

    private func tell(_ result: SeedResult, of batch: Batch, withStory: Bool) {
        let violation = result.violations[0]
        print("\(batch.scenario), seed \(result.seed) breaks '\(violation.promise)': \(violation.text)")
        guard withStory else { return }
        let gap = result.story.count - Self.storyLines
        let story =
            gap <= 0 ? result.story : result.story.prefix(5) + ["(\(gap) lines)"] + result.story.dropFirst(5 + gap)
        for line in story.dropLast(result.violations.count) { print("  \(line)") }
        let subject = batch.mutant.map { "--mutant \($0.rawValue) --seeds 1" } ?? batch.scenario.rawValue
        print("  To replay it: \(Self.command) \(subject) --seed \(result.seed) --trace")
    }
}
