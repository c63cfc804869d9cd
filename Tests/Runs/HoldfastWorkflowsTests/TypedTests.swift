import HoldfastAgents
import HoldfastJobs
import HoldfastWorkflows
import Testing

@Suite("Handles, children and messages have types", .timeLimit(.minutes(1))) struct TypedTests {
    struct Item: Codable, Hashable {
        var name: String
        var cents: Int
    }

    @Test func aHandleTalksToItsRun() async throws {
        try await WorkflowFixture.with { fixture in
            let add = WorkflowRequest<Item, Int>("add")
            let pay = WorkflowEvent<String>("pay")
            let total = PublishedValue<Int>("total")
            let cart = Workflow("cart") { (run, _: String) in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask {
                        var cents = 0
                        while true {
                            try await run.answer(add) { item in
                                guard item.cents > 0 else { throw RequestRefusal("nothing is free") }
                                cents += item.cents
                                try await run.publish(total, cents)
                                return cents
                            }
                        }
                    }
                    defer { group.cancelAll() }
                    return Item(name: try await run.receive(pay), cents: 0)
                }
            }
            var handlers = HandlerRegistry()
            fixture.runs.serve(in: &handlers, workflows: cart)
            try await fixture.serving(handlers) {
                let handle = try await cart.start("go", on: fixture.runs)
                #expect(try await handle.request(add, Item(name: "lamp", cents: 30)) == 30)
                await #expect(throws: RequestRefusal("nothing is free")) {
                    try await handle.request(add, Item(name: "air", cents: 0))
                }
                await #expect(throws: RequestRefusal("the data of add is no Item")) {
                    try await handle.request(WorkflowRequest<Int, Int>("add"), 5)
                }
                #expect(try await handle.request(add, Item(name: "chair", cents: 50)) == 80)
                #expect(try await handle.value(total) == 80)
                await #expect(throws: WorkflowTimeout.self) { try await handle.result(timeout: .zero) }
                try await handle.send(pay, "card")
                #expect(try await cart.handle(handle.id, on: fixture.runs).result() == Item(name: "card", cents: 0))
            }
        }
    }

    @Test func childrenReturnTheirOutputsAndInheritTheOptions() async throws {
        try await WorkflowFixture.with { fixture in
            let price = Workflow("price") { (run, name: String) in
                try await run.step("look", .pure) { step in
                    guard name != "air" else { throw ToolError.refused("not sold") }
                    return Item(
                        name: "\(name) for \(run.context["customer"] ?? "")", cents: step.values["token"]?.count ?? 0)
                }
            }
            let order = Workflow("order") { (run, _: String) in
                async let lamp = run.child(price, "lamp")
                async let chair = run.child(price, "chair", options: StartOptions(labels: ["size": "large"]))
                await #expect(throws: RunError.self) {
                    try await run.child(price, "desk", options: StartOptions(id: "x"))
                }
                let items = try await [lamp, chair]
                do { return items + [try await run.child(price, "air")] } catch is StepFailure { return items }
            }
            var handlers = HandlerRegistry()
            fixture.runs.serve(in: &handlers, workflows: order, price)
            let options = StartOptions(
                id: "r", delay: .milliseconds(1), labels: ["shop": "north"], context: ["customer": "ann"],
                secrets: ["token": "0123456789"], budget: .init(tokens: 500))
            try await fixture.serving(handlers) {
                let items = try await order.start("go", on: fixture.runs, options: options).result()
                #expect(items == [Item(name: "lamp for ann", cents: 10), Item(name: "chair for ann", cents: 10)])
            }
            guard case .created(let request)? = try await fixture.events().first,
                case .created(let child)? = try await fixture.events(of: "r:1:1").first
            else { throw ToolError.refused("a journal has no request") }
            #expect(request.delay == .milliseconds(1) && request.budget == RunBudget(tokens: 500))
            #expect(child.labels == ["shop": "north", "size": "large"])
            #expect(throws: RunError.self) { try order.request("go", options: StartOptions(budget: .init(cost: 0))) }
        }
    }
}
