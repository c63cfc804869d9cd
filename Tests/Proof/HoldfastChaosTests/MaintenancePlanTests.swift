import Testing

@testable import HoldfastChaos

@Suite struct MaintenancePlanTests {
    private func read(_ faults: String, workload: String = "kind: leader") throws(ChaosError) -> Scenario {
        let yaml = "about: x\nworkload: {\(workload)}\nguarantees: [tokens]\nfaults: [\(faults)]"
        return try Scenario(yaml: yaml, name: "x", file: "x.yml")
    }

    @Test func eachSeedStopsEachNodeInItsOwnOrderAndMovesLast() throws {
        let scenario = try Scenario(file: ChaosProgram.scenario("maintenance"))
        #expect(scenario.doubts.isEmpty)
        var orders: Set<[String]> = []
        for seed in 1...50 as ClosedRange<UInt64> {
            let entries = FaultPlan(scenario, seed: seed).entries
            var stopped: Set<Int> = []
            for case .maintenance(let kind, let nodes, let span) in entries.map(\.fault) where kind.stopsOneNode {
                stopped.formUnion(nodes)
                if kind == .reboot { #expect(span > scenario.workload.lockTTL) }
            }
            #expect(stopped.count == 3)
            #expect(entries.last?.title == "move all nodes")
            orders.insert(entries.map(\.title))
        }
        #expect(orders.count > 10)
    }

    @Test(arguments: [
        ("{fault: kill, on: node, at: 1s}", "only the steps of maintenance"),
        ("{fault: reboot, on: majority, at: 1s}", "strikes one lock node"),
        ("{fault: freeze, on: node, at: 1s}", "strikes all lock nodes"),
        ("{fault: move, on: all, every: 5s}", "one move at most"),
        ("{fault: move, on: all, at: 1s}, {fault: move, on: all, at: 2s}", "one move at most"),
    ])
    func aStepThatCannotBeJudgedIsRefused(_ faults: String, _ reason: String) {
        let error = #expect(throws: ChaosError.self) { try read(faults) }
        #expect(error?.description.contains(reason) == true)
    }

    @Test func maintenanceNeedsItsWorkload() {
        let error = #expect(throws: ChaosError.self) {
            try read("{fault: reboot, on: node, at: 1s}", workload: "kind: counter")
        }
        #expect(error?.description.contains("needs the workload leader") == true)
    }

    @Test func aRecoveryThatHidesABlockedLockIsNamed() throws {
        var scenario = try Scenario(file: ChaosProgram.scenario("maintenance"))
        scenario.budget.recovery = scenario.workload.maximumTTL
        #expect(scenario.doubts.count == 1)
    }
}
