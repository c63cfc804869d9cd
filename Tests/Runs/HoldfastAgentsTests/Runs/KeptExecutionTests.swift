import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(1))) struct KeptExecutionTests {
    @Test(arguments: [false, true]) func aWaitEndsTheExecutionOnlyIfItHoldsALock(isLocked: Bool) async throws {
        try await TestCluster.with { cluster in
            let (executions, locks): (Log<Int>, LockCluster) = (Log(), cluster.locks)
            let workflow = Workflow("test") { (run: WorkflowRun, _: String) -> Int in
                executions.add(1)
                guard isLocked else { return try await run.receive("go", as: Int.self) ?? 0 }
                return try await locks.withLock("door", wait: .upTo(.seconds(30))) { _ in
                    try await run.receive("go", as: Int.self) ?? 0
                }
            }
            var handlers: HandlerRegistry = HandlerRegistry()
            cluster.runs.serve(in: &handlers, workflows: workflow)
            try await cluster.runs.start(workflow, "go", id: "r")
            try await cluster.withWorker(handlers) {
                try await eventually { try await cluster.runs.info("r")?.status == .waiting }
                try await cluster.runs.send("go", 7, to: "r")
                #expect(try await cluster.runs.result(of: "r", workflow, patience: .seconds(30)) == 7)
            }
            #expect(executions.all.count == (isLocked ? 2 : 1))
        }
    }
}
