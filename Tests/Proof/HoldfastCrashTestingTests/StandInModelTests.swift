import HoldfastAgents
import Testing

@testable import HoldfastCrashTesting

@Suite("The stand-in model")
struct StandInModelTests {
    private let script = Payer.script([.init("balance")], [Payer.transfer("ann", 5), Payer.transfer("bob", 7)])

    private func model(seed: UInt64 = 1, signs: FailureSigns? = FailureSigns()) -> StandInModel {
        StandInModel(script, settings: .init(lookups: ["balance"], vary: ["memo"]), signs: signs, seed: seed)
    }

    /// A conversation in which each call has got its result.
    private func history(_ calls: [(ScriptedModel.Turn.Call, String)]) throws -> Conversation {
        let items = calls.enumerated().flatMap { index, entry -> [JSONValue] in
            let id = JSONValue.string("own\(index)")
            let call: JSONValue = ["name": .string(entry.0.tool), "arguments": .string(entry.0.arguments.text)]
            return [
                call.with(["type": "function_call", "call_id": id]),
                ["type": "function_call_output", "call_id": id, "output": .string(entry.1)],
            ]
        }
        return try Conversation(
            ["input": .array(items), "tools": [["name": "balance"], ["name": "transfer"]]], api: .responses)
    }

    @Test func itAnswersDifferentlyWhenItIsAskedAgain() throws {
        let conversation = try history([(.init("balance"), "9"), (.init("other"), "")])
        var kinds: Set<[String]> = []
        for seed in UInt64(1)...20 {
            var model = model(seed: seed)
            let (first, second) = (
                try model.reply(to: conversation, effects: 0), try model.reply(to: conversation, effects: 0)
            )
            #expect(first.turn == script.turns[1] && first.text != second.text)
            #expect(Set(first.calls.map(\.id)).isDisjoint(with: second.calls.map(\.id)))
            #expect(second.turn.calls.allSatisfy { $0.arguments["memo"] != "the bill" })
            kinds.insert(second.turn.calls.map { $0.arguments["to"]?.string ?? $0.tool })
        }
        #expect(kinds == [["bob", "ann"], ["balance"]])
    }

    @Test func itRepeatsOnlyTheFailedCallAndGivesUpAtLast() throws {
        var model = model()
        let failure = (Payer.transfer("bob", 7), "An Error occurred")
        let done = [(Payer.transfer("ann", 5), "ok"), (ScriptedModel.Turn.Call("balance"), "9")]
        let again = try model.reply(to: history([failure] + done), effects: 0)
        #expect(again.turn.calls.map { $0.arguments["to"] } == ["bob"])
        #expect(try model.reply(to: history(Array(repeating: failure, count: 4) + done), effects: 0).isFinal)
    }

    @Test(arguments: [
        #""response_format": {"type": "json_schema", "json_schema": {"name": "Route"}}"#,
        #""text": {"format": {"type": "json_schema", "name": "Route"}}"#,
        #""output_config": {"format": {"type": "json_schema", "schema": {"title": "Route"}}}"#,
        #""tools": [{"name": "Route"}]"#,
    ])
    func structuredOutputComesFromTheFile(_ form: String) throws {
        let conversation = try Conversation(try JSONValue(text: #"{"messages": [], \#(form)}"#), api: .messages)
        var unprepared = model()
        let refusal = #expect(throws: Conversation.Refusal.self) { try unprepared.reply(to: conversation, effects: 0) }
        #expect(refusal?.reason.contains("answers: {Route: ") == true)

        let yaml = """
            start: app
            model: {script: plan.json, answers: {Route: {next: pay}}}
            effects: [{variable: BANK_URL, request: POST /transfer}]
            """
        let settings = try #require(try CrashFile(yaml: yaml, path: "crash.yml").model)
        var prepared = StandInModel(script, settings: settings, signs: nil, seed: 1)
        let reply = try prepared.reply(to: conversation, effects: 0)
        #expect((reply.calls.first?.arguments ?? reply.text) == #"{"next":"pay"}"#)
        #expect(!reply.isFinal && prepared.unreachedTurn == 1)
    }

    @Test func wordsOfASuccessAreNoFailure() throws {
        var clean = model(signs: nil)
        let success = try history([(.init("balance"), #"{"error": null}"#)])
        _ = try clean.reply(to: success, effects: 0)
        #expect(!clean.signs.isFailure(success.calls[0]))
        #expect(clean.signs.isFailure(try history([(.init("balance"), "Error: timed out")]).calls[0]))
    }

    @Test(arguments: ModelAPI.allCases)
    func itRefusesACallWithoutAResult(api: ModelAPI) {
        let reply = ModelReply(id: "1", calls: [.init(id: "lonely", tool: "balance", arguments: "{}")])
        let message =
            api == .messages ? reply.message(model: "m") : reply.chatCompletion(model: "m")["choices"]?[0]?["message"]
        let request: JSONValue = ["messages": [message ?? .null], "input": .array(reply.outputItems)]
        let refusal = #expect(throws: Conversation.Refusal.self) { try Conversation(request, api: api) }
        #expect(refusal?.reason == "the history has the call lonely of balance, but no result for it")
    }

    @Test(arguments: ModelAPI.allCases, [false, true])
    func anAnswerCanBeRecordedInEveryForm(api: ModelAPI, streams: Bool) throws {
        var model = model()
        var reply = try model.reply(to: history([(.init("balance"), "9")]), effects: 0)
        reply.text = "I pay both."
        let answer = reply.answer(to: ["stream": .bool(streams)], api: api)
        #expect(ModelReply(reading: answer, api: api).turn == .init(say: "I pay both.", calls: script.turns[1].calls))
    }
}
