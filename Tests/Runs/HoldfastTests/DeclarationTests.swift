import Holdfast
import HoldfastTesting
import Testing

private protocol Charging: Tool where Arguments == NoArguments {}

extension Charging {
    var name: String { "charge" }
    var description: String { "Charges the card." }
    var effect: ToolEffect { .idempotent }

    func call(_ arguments: NoArguments, context: ToolContext) async throws -> JSONValue { "charged" }
}

struct DeclarationTests {
    @Test func aPropertyCountsAsAnOptionalAndWithout() {
        struct Stored: Charging {
            let undo = ToolUndo(effect: .idempotent) { _, _, _ in }
            let approval: ToolApproval? = .always
        }
        struct Computed: Charging {
            var undo: ToolUndo { ToolUndo(effect: .idempotent) { _, _, _ in } }
            var approval: ToolApproval? { .always }
        }
        struct Plain: Charging {}
        for tool in [AnyTool(Stored()), AnyTool(Computed())] {
            #expect(tool.undo != nil && !tool.approval.isNever)
        }
        #expect(AnyTool(Plain()).undo == nil && AnyTool(Plain()).approval.isNever)
    }

    @Test func aToolWithAPropertyOfAnotherTypeIsRefusedByName() async throws {
        struct Careless: Charging { let approval = true }
        let mistake = #expect(throws: ToolSet.Mistake.self) { try ToolSet([Careless()]) }
        #expect(mistake?.description.contains("its approval is a Bool") == true)
        let order = Workflow("order") { (run, _: Int) in try await run.call(Careless()) }
        try await TestCluster.with { cluster in
            let error = await #expect(throws: (any Error).self) { try await cluster.run(order, 0) }
            #expect(String(describing: error).contains("its approval is a Bool"))
        }
    }

    @Test func theOptionsOfAJobAreFollowedOrRefused() throws {
        struct Listed: JobCall {
            static let name = "listed"
            static let options: [JobOption] = [.retry(.exponential(3))]
        }
        struct Careless: JobCall {
            static let name = "careless"
            static let options = JobOption.retry(.exponential(3))
        }
        #expect(try NewJob(Listed()).options.retry?.maximum == 3)
        #expect(throws: JobsError.self) { try NewJob(Careless()) }
    }

    @Test func printedOptionsShowNoSecret() {
        let options = StartOptions(id: "order-7", secrets: ["card": "4242-4242"])
        var dumped = ""
        dump(options, to: &dumped)
        for text in ["\(options)", String(reflecting: options), dumped] {
            #expect(text.contains("order-7") && !text.contains("4242"))
        }
    }
}
