import ArgumentParser

struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Measure the speed of locks, jobs and agents.",
        discussion: """
            The benchmarks start servers on this machine for the measurement, unless you name your own. 'capacity' \
            finds the highest rate that your servers hold, and what limits it.

            --json prints the fields of one load at the top, and those of several in runs. They describe the median \
            round, and times are microseconds, capped at one minute. all_rounds has the latencies, errors and outages \
            of all rounds; headline, servers, machine and thresholds are as on the page. Rounds add ratios, a baseline \
            adds comparisons, and a rate or a fault adds a timeline. The help of each benchmark has its own fields.

            Examples:
              holdfast bench capacity jobs --p99 50ms --html capacity.html
              holdfast bench locks --html locks.html
              holdfast bench locks --rate 2000 --fault kill --html fault.html
              holdfast bench locks --clients 64 --names shared --json
              holdfast bench jobs --jobs 100000
              holdfast bench agents --json
              holdfast bench agents --whole-runs --delay 1ms
            """,
        subcommands: [
            BenchCapacity.self, BenchLocks.self, BenchJobs.self, BenchAgents.self, BenchClientCommand.self,
            BenchProxyCommand.self,
        ])
}
