import Checkout
import Foundation
import Holdfast
import HoldfastTesting
import Testing

struct DefaultsTests {
    @Test func swiftHasTheDefaultsOfTheTable() async throws {
        let file = try Data(contentsOf: Checkout.root.appending(path: "Tests/Conformance/defaults.json"))
        let table = try #require(try JSONValue(bytes: Array(file)).object).mapValues { $0["swift"] ?? $0 }
        try await TestCluster.with { cluster in
            let holdfast = try await HoldfastClient.connect(store: cluster.storeURL, nodes: cluster.nodeURLs)
            var pay = AnyTool(name: "pay", description: "Pays.", effect: .idempotent) { _, _ in "paid" }
            pay.approval = .always
            let order = Workflow("order") { [pay] (run, _: Int) in try await run.call(pay) }
            let handle = try await order.start(0, on: holdfast.runs, options: StartOptions(by: "ann"))
            _ = try await holdfast.runs.resume(handle.id, order)
            let question = try #require(try await holdfast.runs.approvals(of: handle.id).first)
            let yes = RunDecision(.approve(arguments: nil), by: "ann")
            let mayApprove = (try? await holdfast.runs.decide(question.id, yes)) != nil

            let flaky = Workflow("flaky") { (run, _: Int) in
                try await run.step("pay") { if $0.attempt == 1 { throw POSIXError(.ETIMEDOUT) } }
            }
            let isRepeated = try await holdfast.runs.run(flaky, 0).status == .completed
            let lease = try await holdfast.locks.withLock("chairs") { $0.ttl }
            guard case .upTo(let wait) = LockWait.standard else { throw POSIXError(.EINVAL) }
            func seconds(_ span: Duration?) -> JSONValue { .integer(span?.components.seconds ?? 0) }
            let found: [String: JSONValue] = [
                "the lease of a lock, in seconds": seconds(lease),
                "the wait for a lock, in seconds": seconds(wait),
                "the time limit of a step, in seconds": seconds(StepLimits().time),
                "a step without a declared effect is repeated": .bool(isRepeated),
                "the attempts of a pure step that fails": .integer(Int64(StepLimits().retry.attempts)),
                "a worker with lock nodes has a witness": .bool(holdfast.runs.witness?.locks != nil),
                "the named starter of a run may approve its calls": .bool(mayApprove),
            ]
            #expect(found == table)
            await holdfast.close()
        }
    }

    @Test func ordersWaitForABusyLock() async throws {
        try await TestCluster.with { cluster in
            let order = Workflow("order") { (run, _: Int) in
                try await cluster.locks.withLock("chairs") { _ in
                    try await run.step("ship", .idempotent) { try await Task.sleep(for: .milliseconds(50)) }
                }
            }
            try await withThrowingTaskGroup(of: RunStatus.self) { group in
                for number in 1...5 { group.addTask { try await cluster.runs.run(order, number).status } }
                for try await status in group { #expect(status == .completed) }
            }
        }
    }
}
