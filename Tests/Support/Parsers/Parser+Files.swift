import Foundation
@testable import HoldfastAgentFiles
import HoldfastAgents
@testable import HoldfastChaos
import HoldfastGateway
@testable import HoldfastHistory
@testable import HoldfastResources
import HoldfastRuntime

extension Parser {
    static let files = [
        Parser(
            "scenario",
            [
                "about: a test\nworkload:\n  kind: counter\n  keys: 4\n  lock-ttl: 500ms\ntopology:\n  nodes: 5\n"
                    + "  workers: 2\nfaults:\n  - fault: kill\n    on: node\n    every: 2s\n    for: 1s..2s\n"
                    + "guarantees: [tokens, tenures]\nsometimes: [lease-lost]\nbudget:\n  seconds: 9\n",
                scenario,
            ]
        ) { bytes in
            var scenario = try Scenario(yaml: try String(given: bytes), name: "a", file: "a.yml")
            scenario.budget.seconds = min(scenario.budget.seconds, 20)
            _ = FaultPlan(scenario, seed: 1)
            return nil
        },
        Parser("agent-file", [agent, agentWithSets]) { bytes in
            try ScratchFile.with(bytes) { path in
                for tool in try AgentFile(path: path).description.tools ?? [] {
                    _ = (try tool.parameters().json.text, try tool.rules())
                }
            }
            return nil
        },
        Parser("openapi", [openAPI]) { bytes in
            try ScratchFile.with(bytes) { path in
                _ = try OpenAPIDocument(path: path).operations(server: nil, only: nil)
            }
            return nil
        },
        Parser(
            "model-script",
            [#"{"turns": [{"expect": "hi", "calls": [{"tool": "add", "arguments": {"a": 1}}]}, {"say": "2"}]}"#]
        ) { bytes in
            let script = try ScriptedModel(json: String(decoding: bytes, as: UTF8.self))
            return changes(script.json, (try? ScriptedModel(json: script.json))?.json)
        },
        Parser("history", histories, history),
        Parser("fence-log", bytes: [fenceLog], fenceLog),
        Parser(
            "token-file", ["# people\nann run,approve sha256:\(String(repeating: "0f", count: 32))\n"]
        ) { bytes in
            try ScratchFile.with(bytes) { path in _ = try AccessTokens(file: path) }
            return nil
        },
    ]

    private static let agent = """
        name: bank
        description: Knows the balances.
        model:
          name: gpt
          base_url: http://localhost:11434/v1
          timeout: 2m
        instructions: Be kind.
        tools:
          - name: greet
            description: Greets.
            command: [echo, "{}"]
            effect: pure
            arguments:
              who: string
              times: {type: integer, minimum: 1, default: 2}
          - name: order
            description: Reads an order.
            http: GET https://shop.example/orders/{order}?full=1
            arguments: {order: string}
        limits: {turns: 9, time: 1h, cost: 0.5}
        answer: {total: number}

        """

    private static let agentWithSets = """
        name: clerk
        model: {name: "anthropic:m", stream: false, api_key_env: KEY, options: {top_p: 0.5}}
        price: {input: 1, output: 2}
        limits: {tool_calls: 5, parallel_calls: 2, tokens: 900}
        conversation: {memory_tokens: 4000, summarize: true}
        tools:
          - &job {name: a, description: A., job: tasks.a, queue: q, approve: always, approve_within: 1h}
          - {<<: *job, name: b, arguments: {c: {type: array, items: {enum: [x, y]}, minItems: 1, maxItems: 2}}}
          - {name: c, description: C., celery: tasks.c, broker: "redis://h/0", results: "redis://h/1", expires: 1m}
          - name: d
            description: D.
            http: POST https://shop.example/{order}
            headers: {Authorization: "Bearer ${TOKEN}"}
            arguments: {order: {type: string, minLength: 1, maxLength: 9}, cents: {type: number, optional: true}}
            effect: fenced
            lock: order/{order}
            approve: {cents: {minimum: 10, maximum: 20}}
          - {name: e, description: E., agent: lawyer, takes_over: true}
          - {mcp: "https://mcp.example/mcp", only: [f], effects: {f: pure}, trust_annotations: true}
          - {ledger: bank, approve: [transfer]}
          - values: notes/
          - locks: order/
          - jobs: [q]

        """

    /// Its description lists keywords for the fuzzer.
    private static let scenario = """
        about: \(FaultSpec.Kind.allCases.map(\.rawValue).joined(separator: " ")) jobs agents majority ring
        workload: {kind: readers, concurrency: 2, backlog: 9, job-lease: 1s}
        topology: {nodes: 3, workers: 1}
        faults:
          - &clock {fault: clock-forward, on: node-1, at: [1, 9], for: 1, by: 3}
          - {<<: *clock, fault: stall, on: minority}
          - {fault: pause, on: worker, every: 4, points: register.raised, for: 1..2}
        guarantees: tokens
        mutants: [fence-off]
        budget: {drain: 5, recovery: 5}

        """

    private static let openAPI = """
        openapi: 3.1.0
        servers: [{url: "https://shop.example/v1"}]
        paths:
          /orders/{id}:
            parameters: [{name: id, in: path, required: true, schema: {type: string}}]
            post:
              operationId: change
              requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        components:
          schemas:
            Order:
              type: object
              required: [count]
              properties: {count: {type: integer, maximum: 9}, next: {$ref: "#/components/schemas/Order"}}

        """

    private static let histories = [
        [
            #"{"time":1,"process":1,"type":"invoke","f":"acquire","value":["a",null],"client":"w"}"#,
            #"{"time":5,"process":1,"type":"ok","f":"acquire","value":["a",7],"until":90,"rounds":1,"client":"w"}"#,
            #"{"time":6,"process":"nemesis","type":"info","f":"fault","value":[1,"kill","node-1","SIGKILL"]}"#,
            #"{"time":7,"process":2,"type":"invoke","f":"increment","value":["a",null],"token":7}"#,
            #"{"time":8,"process":2,"type":"ok","f":"increment","value":["a",1],"token":7}"#,
            #"{"time":9,"process":"nemesis","type":"info","f":"heal","value":[1]}"#,
            #"{"time":20,"process":1,"type":"invoke","f":"release","value":["a",7],"client":"w"}"#,
            #"{"time":21,"process":1,"type":"fail","f":"release","value":["a",7],"error":"lost","client":"w"}"#,
            #"{"time":30,"process":"witness","type":"info","f":"final","value":["a",1]}"#,
        ],
        [
            #"{"time":1,"process":1,"type":"invoke","f":"transfer","value":["k","a","b",5]}"#,
            #"{"time":2,"process":1,"type":"ok","f":"transfer","value":["k","a","b",5]}"#,
            #"{"time":3,"process":"witness","type":"info","f":"opening","value":["a",9]}"#,
            #"{"time":4,"process":"witness","type":"info","f":"journal","value":["k","a","b",5,1,1,4,5]}"#,
            #"{"time":5,"process":"witness","type":"info","f":"balance","value":["a",4]}"#,
            #"{"time":6,"process":2,"type":"invoke","f":"enqueue","value":["j"]}"#,
            #"{"time":7,"process":2,"type":"info","f":"enqueue","value":["j"]}"#,
            #"{"time":8,"process":3,"type":"invoke","f":"run","value":["j",1]}"#,
        ],
    ].map { $0.joined(separator: "\n") + "\n" }

    /// Every history that can be read can be judged, drawn and written.
    private static func history(_ bytes: [UInt8]) throws -> String? {
        let history = try History(try HistoryLine.decode(bytes, of: "a"))
        for kind in [Workload.Kind.agents, .counter, .jobs] {
            var scenario = Scenario(name: "a", about: "a", workload: Workload(kind))
            scenario.guarantees = kind.guarantees
            let result = ChaosResult(scenario, judging: history)
            _ = HTMLReport.text(result, history, command: "a")
        }
        let lines = try history.events.map { try HistoryLine.encode($0) }
        return changes(history.events, try? HistoryLine.decode(lines.joined(), of: "a"))
    }

    private static let fenceLog =
        FenceLog.blank + FenceLog.line("S 4 2") + FenceLog.raised(to: 5)
        + FenceLog.written(.init(sequence: 3, token: 5, expires: 99, digest: [1, 2]), key: [7])

    /// What a log says does not change when it is tidied.
    private static func fenceLog(_ bytes: [UInt8]) -> String? {
        func read(_ bytes: [UInt8]) -> FenceLog? {
            var log = FenceLog()
            return (try? log.read(bytes)).map { log }
        }
        guard let log = read(bytes), log.lines > 0 else { return nil }
        guard let tidied = read(log.tidied(now: .min)) else { return "its tidied form is unreadable" }
        return changes([log.fence, log.sequence], [tidied.fence, tidied.sequence])
    }
}
