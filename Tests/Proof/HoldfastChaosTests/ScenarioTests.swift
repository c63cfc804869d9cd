import Checkout
import Foundation
import HoldfastHistory
import HoldfastRuntime
import Testing

@testable import HoldfastChaos

@Suite struct ScenarioTests {
    private func read(_ yaml: String) throws(ChaosError) -> Scenario {
        try Scenario(yaml: yaml, name: "x", file: "x.yml")
    }

    private func complaint(_ yaml: String) -> String? {
        do throws(ChaosError) {
            _ = try read(yaml)
            return nil
        } catch { return error.description }
    }

    private static let minimal = "about: a\nworkload: {kind: counter}\nguarantees: [tokens]\n"

    @Test func everyFieldIsRead() throws {
        let scenario = try read(
            """
            about: What it shows.
            topology: {nodes: 3, workers: 2}
            workload: {kind: jobs, lock-ttl: 700ms, job-lease: 2s, keys: 3, concurrency: 4, backlog: 9}
            faults:
              - {fault: kill, on: worker, every: 3s, points: [any, job.begun]}
              - {fault: kill, on: minority, at: [1s, 2.5s], for: 1s...2s, restart: [empty, cut]}
              - {fault: delay, on: node-2, every: 1s, by: 30ms}
              - {fault: other-nodes, on: worker, every: 2s, list: [turned]}
            guarantees: [jobs]
            sometimes: [job-recovered]
            mutants: [key-off]
            budget: {seconds: 7, drain: 1m, recovery: 3s}
            """)
        #expect(scenario.topology.nodes == 3 && scenario.topology.workers == 2)
        #expect(scenario.workload.kind == .jobs && scenario.workload.lockTTL == .milliseconds(700))
        #expect(scenario.workload.jobLease == .seconds(2) && scenario.workload.backlog == 9)
        #expect(
            scenario.faults.map(\.title) == [
                "kill worker", "kill minority of nodes", "delay node-2", "other-nodes worker",
            ])
        #expect(scenario.faults[3].lists == [.turned])
        #expect(scenario.faults[0].points == [nil, "job.begun"])
        #expect(scenario.faults[1].rhythm == .at([.seconds(1), .milliseconds(2500)]))
        #expect(scenario.faults[1].spans == [.seconds(1) ... .seconds(2)])
        #expect(scenario.faults[1].restarts == [.empty, .cut] && scenario.faults[2].extent == .milliseconds(30))
        #expect(scenario.guarantees == [.jobs] && scenario.sometimes == [.jobRecovered])
        #expect(scenario.mutants == [.keyOff] && scenario.budget.drain == .seconds(60))
        #expect(scenario.budget.seconds == 7 && scenario.budget.recovery == .seconds(3))
    }

    @Test(arguments: [
        ("about: a\nworkload: {kind: sums}\nguarantees: [tokens]", "x.yml:2: workload.kind: one of"),
        ("about: a\nworkload: {kind: jobs}", "x.yml:1: guarantees: "),
        ("workload: {kind: jobs}\nguarantees: [jobs]", "x.yml:1: about: is missing"),
        (minimal + "topology: {nodes: 10}", "x.yml:4: topology.nodes: a number from 0 to 9 is expected, not 10"),
        (minimal + "budget:\n  seconds: 5\n  minutes: 3", "x.yml:6: budget.minutes: there is no such field"),
        (minimal + "topology: {nodes: 0, shards: 3}", "x.yml:4: topology: on a Redis Cluster only"),
        (minimal + "faults:\n- {fault: kill, on: worker}", "x.yml:5: faults[0].every: say when"),
        (minimal + "faults:\n- {fault: kill, on: node-6, every: 1s}", "x.yml:5: faults[0].on: there is no node-6"),
        (minimal + "faults:\n- {fault: stall, on: worker, every: 1s}", "x.yml:5: faults[0].on: stall strikes links"),
        (minimal + "faults:\n- {fault: disk-full, on: worker, every: 1s}", "x.yml:5: faults[0].on: disk-full strikes"),
        (minimal + "faults:\n- {fault: other-nodes, on: node, every: 1s}", "x.yml:5: faults[0].on: other-nodes makes"),
        (
            minimal + "faults:\n- {fault: kill-program, on: worker, every: 1s, points: program.begun}",
            "x.yml:5: faults: kill-program needs the workload jobs"
        ),
        (
            minimal + "faults:\n- {fault: kill-program, on: node, every: 1s}",
            "x.yml:5: faults[0].on: kill-program strikes what a worker runs"
        ),
        (
            minimal + "faults:\n- {fault: kill-program, on: worker, every: 1s, points: job.begun}",
            "x.yml:5: faults[0].points: kill-program, and nothing else, strikes at program.begun"
        ),
        (
            minimal + "faults:\n- {fault: kill, on: worker, every: 1s, points: program.begun}",
            "x.yml:5: faults[0].points: kill-program, and nothing else, strikes at program.begun"
        ),
        (minimal + "faults:\n- {fault: kill, on: ring, every: 1s}", "x.yml:5: faults[0].on: a ring is made of links"),
        (minimal + "faults:\n- {fault: pause, on: worker, every: 1s}", "x.yml:5: faults[0].points: say at which"),
        (
            minimal + "faults:\n- {fault: kill, on: worker, every: 1s, points: here}",
            "x.yml:5: faults[0].points: there is no point here"
        ),
        (minimal + "faults:\n- {fault: kill, on: node, every: 1s, for: 2s..1s}", "x.yml:5: faults[0].for: 2s..1s ends"),
        (minimal + "faults:\n- {fault: kill, on: node, every: soon}", "x.yml:5: faults[0].every: a span such as"),
        (
            "about: a\nworkload: {kind: jobs}\nguarantees: [jobs, tokens]",
            "x.yml:3: guarantees: tokens cannot be judged with the workload jobs, which shows only: jobs"
        ),
        ("about: a\nworkload: [", "x.yml:3: "), ("about: a\n\tb: c", "x.yml:2: a tab is used to indent this line"),
        ("", "x.yml is empty"),
    ])
    func complaintsNameLineAndField(yaml: String, beginning: String) {
        let text = complaint(yaml)
        #expect(text?.hasPrefix(beginning) == true, "\(text ?? "no complaint")")
    }

    @Test func filesAreReadAsPeopleSaveThem() throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: LiveRuntime().randomHex(bytes: 8))
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        let text = "\u{FEFF}" + Self.minimal.replacing("\n", with: "\r\n").replacing("about: a", with: "about: Zoë")
        for (name, encoding) in [("a.yml", String.Encoding.utf8), ("b.yaml", .utf16LittleEndian)] {
            try #require(text.data(using: encoding)).write(to: directory.appending(path: name))
        }
        #expect(try Scenario.all(in: directory.path).map(\.about) == ["Zoë", "Zoë"])
        let file = directory.appending(path: "c.yml")
        try #require((Self.minimal + "# Zoë").data(using: .windowsCP1252)).write(to: file)
        let error = #expect(throws: ChaosError.self) { try Scenario(file: file.path) }
        #expect(error?.description == "c.yml:4: a character that is not UTF-8; save the text as UTF-8")
    }

    /// Files of the last release say `jobs` for agents, too.
    @Test func theGuaranteeOfJobsIsThatOfRunsWhereAgentsHaveThem() throws {
        let scenario = try read("about: a\nworkload: {kind: agents}\nguarantees: [jobs]")
        func guarantee(_ f: String) throws -> String {
            let given = [HistoryEvent.Kind.invoke, .ok].enumerated().map { time, type in
                HistoryEvent(time: Int64(time), process: .client(1), type: type, f: f, value: ["x", 1])
            }
            return Guarantee.jobs.judge(try History(given), scenario, isDrained: true).guarantee
        }
        #expect(try guarantee(HistoryFunction.start) == RunCheck.guarantee)
        #expect(try guarantee(HistoryFunction.enqueue) == JobCheck.guarantee)
    }

    /// The files that the repository has.
    @Test func theScenariosOfThisRepositoryAreRead() throws {
        let root = Checkout.root
        let scenarios = try Scenario.all(in: root.appendingPathComponent("chaos").path)
        #expect(scenarios.count >= 6)
        for scenario in scenarios {
            #expect(!FaultPlan(scenario, seed: 1).entries.isEmpty, "\(scenario.name)")
        }
        // Every kind of fault has a scenario.
        #expect(Set(scenarios.flatMap(\.faults).map(\.kind)) == Set(FaultSpec.Kind.allCases))
        #expect(Set(scenarios.flatMap(\.faults).flatMap(\.restarts)) == Set(FaultSpec.Restart.allCases))
        // Only an application comes to these two points.
        let points = scenarios.flatMap(\.faults).flatMap(\.points).compactMap(\.self) + [Points.inside, Points.aimed]
        #expect(Set(points) == Set(Points.all))
        // Redis 7.0 hides that one, so scripts/failovers.sh hunts it on a later version.
        #expect(Set(scenarios.flatMap(\.mutants) + [.barrierWriteOff]) == Set(Mutant.allCases))
        #expect(Set(scenarios.flatMap(\.sometimes)) == Set(Occurrence.allCases))
    }

    @Test(arguments: [("on: minority", "three lock nodes"), ("on: worker, points: job.begun", "never comes to")])
    func aFaultThatStrikesNothingIsRefusedExceptInAReport(_ fault: String, _ reason: String) throws {
        let yaml = Self.minimal + "topology: {nodes: 2}\nfaults: [{fault: kill, every: 1s, \(fault)}]"
        let error = #expect(throws: ChaosError.self) { try read(yaml) }
        #expect(error?.description.contains(reason) == true)
        #expect(try Scenario(yaml: yaml, name: "x", file: "x.yml", hasRun: true).faults.count == 1)
    }

    @Test(arguments: [("9s", 0), ("15s", 1)]) func aLeaseThatOutlastsTheRecoveryIsNamed(_ ttl: String, _ count: Int)
        throws
    {
        let scenario = try read(
            """
            about: A long lease.
            workload: {kind: counter, lock-ttl: \(ttl)}
            faults: [{fault: kill, on: worker, every: 1s}]
            guarantees: [liveness]
            """)
        #expect(scenario.doubts.count == count)
    }

    @Test func whatTheWorkloadCannotShowIsNamed() throws {
        #expect(complaint(Self.minimal + "sometimes: [job-recovered]")?.contains("never happens") == true)
        let late = "faults: [{fault: kill, on: node, at: [1s, 30s]}]"
        let scenario = try read(Self.minimal.replacing("tokens", with: "leases") + late)
        #expect(scenario.doubts.count == 2)
        try scenario.check(.fenceOff)
        #expect(throws: ChaosError.self) { try scenario.check(.keyOff) }
    }
}
