import Foundation

/// What a seed's process reports.
struct SeedResult: Codable {
    let seed: UInt64
    var digest: Int = 0
    var violations: [BrokenPromise] = []
    var story: [String] = []
    var reached: Set<String> = []
    var hasMutated: Bool = false
}

/// Simulates seeds of one scenario, each in a process of its own, because a simulation leaves dead tasks behind.
struct Batch {
    /// No scenario needs so much virtual time, and no seed so many real seconds.
    private static let limit: Duration = .seconds(900)
    private static let mostSeconds: UInt32 = 600

    let scenario: Scenario
    let mutant: Mutant?
    let directory: String
    let jobs: Int
    var isTraced: Bool = false

    /// Gives `judge` the results in the order of the seeds, until it returns false. Call it only once in a process.
    func run(_ seeds: [UInt64], judge: (SeedResult) -> Bool) {
        // The forks inherit what a first simulation has initialised, such as the scripts. That halves their time.
        _ = simulate(0, in: "\(directory)/first")
        Record.isPrinted = isTraced
        var running: [pid_t: Int] = [:]
        var results: [Int: SeedResult] = [:]
        var started = 0
        var judged = 0
        var goesOn = true
        while !running.isEmpty || goesOn && started < seeds.count {
            while goesOn, started < seeds.count, running.count < jobs {
                running[start(seeds[started], in: "\(directory)/\(started)")] = started
                started += 1
            }
            var status: Int32 = 0
            guard let place = running.removeValue(forKey: wait(&status)) else { continue }
            results[place] = collect(seeds[place], from: "\(directory)/\(place)", status: status)
            while goesOn, let result = results.removeValue(forKey: judged) {
                judged += 1
                goesOn = judge(result)
            }
            if !goesOn { for process in running.keys { kill(process, SIGKILL) } }
        }
    }

    private func start(_ seed: UInt64, in folder: String) -> pid_t {
        forked {
            alarm(Self.mostSeconds)
            let result = simulate(seed, in: folder)
            return FileManager.default.createFile(atPath: "\(folder).json", contents: try? JSONEncoder().encode(result))
        }
    }

    private func collect(_ seed: UInt64, from folder: String, status: Int32) -> SeedResult {
        defer { for path in [folder, "\(folder).json"] { try? FileManager.default.removeItem(atPath: path) } }
        let data = FileManager.default.contents(atPath: "\(folder).json") ?? Data()
        let crash = BrokenPromise(promise: .simulation, text: "the process has ended with signal \(status & 0x7F)")
        return (try? JSONDecoder().decode(SeedResult.self, from: data)) ?? SeedResult(seed: seed, violations: [crash])
    }

    private func simulate(_ seed: UInt64, in folder: String) -> SeedResult {
        mkdir(folder, 0o700)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        world = World(seed: seed, mutant: mutant, directory: folder)
        world.run(until: Machine("main", scenario.run), limit: Self.limit)
        for server in world.servers { server.end() }
        if (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/task").count) != 1 {
            world.violate(.simulation, "the product has started a thread past its Runtime")
        }
        let record = world.record
        return SeedResult(
            seed: seed, digest: record.digest.finalize(), violations: record.violations,
            story: record.violations.isEmpty ? [] : record.story, reached: record.reached, hasMutated: record.hasMutated
        )
    }
}

/// Runs `body` in a copy of this process, which ends with status 0 if it returns true. Swift hides `fork`, because it
/// is safe only in a process with one thread, as this one is.
func forked(_ body: () -> Bool) -> pid_t {
    fflush(nil)
    let child = unsafeBitCast(dlsym(nil, "fork"), to: (@convention(c) () -> pid_t).self)()
    precondition(child >= 0, "the system refuses another process")
    guard child == 0 else { return child }
    let isRight = body()
    fflush(nil)
    _exit(isRight ? 0 : 1)
}
