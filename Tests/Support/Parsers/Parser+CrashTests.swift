import HoldfastAgents
@testable import HoldfastCrashTesting
import HoldfastRuntime

extension Parser {
    static let crashTests = [
        Parser("crash-file", [CrashFile.example, crashFile, CrashFile.raceExample, race, agentRace]) { bytes in
            _ = try CrashFile(yaml: try String(given: bytes), path: "crash.yml")
            return nil
        },
        Parser("race-template", ["{a} + 2 * {b.c} - -0.5", "order/{b.d.0}", "{a} >= 30", "{e} != 'open'"], template),
        Parser("effect-counts", ["order 7|2\nb,1\n 4\n"]) { bytes in
            _ = try EffectCounts.parse(String(decoding: bytes, as: UTF8.self))
            return nil
        },
        Parser("model-request", modelRequests, modelRequest),
    ]

    private static let crashFile = """
        setup: createdb {run}
        start: app {run}
        approve: app approve {run}
        cancel: app cancel {run}
        teardown: dropdb {run}
        model: {variable: LLM_URL, script: plan.json, lookups: [balance], vary: [memo]}
        effects:
          - {variable: SHOP_URL, request: "POST /orders/{order}", same: [order, a.b], forward: "http://localhost:1"}
          - {variable: TOOLS_URL, mcp: mail, keys: key}
          - count: wc -l < {dir}/rows
        reads: [{variable: TOOLS_URL, mcp: balance, answer: {cents: 5}}]
        waits: 3
        timeout: 1m
        takeover: 5s

        """

    private static let race = """
        setup: createdb {race}
        start: app {run} {race} {task}
        model: {refusals: [nope]}
        patience: 1s
        data: {order/7: {paid: false, cents: 5}}
        reads: [{variable: T, mcp: get, record: "order/{id}"}]
        effects:
          - {variable: T, mcp: pay, record: "order/{id}", sets: {cents: "{old.cents} - 1"}, if: "{old.cents} > 0"}
          - {variable: S, request: "PUT /orders/{id}", version: If-Match, unless: "{old.paid}"}
        race:
          - {task: Pay., calls: [{read: get, as: order, result: "It has {cents}."}, {write: pay, if: "{cents} == 5"}]}
          - {task: Pay too., calls: [{write: pay, with: {id: 7}}]}

        """

    private static let agentRace = """
        agent: clerk.yml
        data: {ann: {cents: 5}}
        reads: [{tool: get, record: "{name}"}, {tool: rate, answer: 3}]
        effects: [{tool: set, record: ann, same: [name], version: revision}]
        race: [{task: a, calls: [{read: get}, {write: set}]}, {task: b, calls: [{write: set}]}]

        """

    /// A template gives a value or a mistake, also as a condition and as the form of a result.
    private static func template(_ bytes: [UInt8]) throws -> String? {
        let text = try String(given: bytes)
        let fields: JSONValue = ["a": .integer(.max), "b": ["c": 0.1, "d": [7]], "e": "open"]
        _ = Template(text).match("order/7")
        _ = try? Condition(text, isNegated: false)?.holds(in: fields.field)
        _ = try Template(text).value(in: fields.field)
        return nil
    }

    private static let modelRequests = [
        #"{"stream": true, "tools": [{"function": {"name": "pay"}}], "messages": [{"tool_calls": [{"id": "a", "#
            + #""function": {"name": "pay", "arguments": "{}"}}]}, "#
            + #"{"role": "tool", "tool_call_id": "a", "content": "error"}]}"#,
        #"{"tools": [{"name": "pay"}], "input": [{"type": "function_call", "call_id": "a", "name": "pay"}, "#
            + #"{"type": "function_call_output", "call_id": "a", "output": [{"text": "ok"}]}]}"#,
        #"{"tools": [{"name": "pay"}], "messages": [{"content": [{"type": "tool_use", "id": "a", "name": "pay", "#
            + #""input": {}}]}, {"content": [{"type": "tool_result", "tool_use_id": "a", "is_error": true}]}]}"#,
    ]

    /// The stand-in model refuses a request, or gives an answer that can be recorded again.
    private static func modelRequest(_ bytes: [UInt8]) throws -> String? {
        let request = try JSONValue(bytes: bytes)
        let script = ScriptedModel(turns: [.init(calls: [.init("pay")]), .init(say: "Paid.")])
        for api in ModelAPI.allCases {
            var model = StandInModel(script, settings: .init(), signs: FailureSigns(), seed: 1)
            guard let reply = try? model.reply(to: Conversation(request, api: api), effects: 0) else { continue }
            let read = ModelReply(reading: reply.answer(to: request, api: api), api: api)
            if let change = changes(reply.turn, read.turn) { return change }
        }
        return nil
    }
}
