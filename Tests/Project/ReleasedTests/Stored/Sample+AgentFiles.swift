import Foundation
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastJobs
import Testing

/// Runs of agent files. Such a run stores the description of its agent.
extension Sample {
    var agentsPath: String { "\(directory)/agents" }

    private static let files = [
        "cashier.yml": """
        name: cashier
        model: scripted:cashier.json
        tools:
          - {name: bill, description: Bills., job: sample.bill, queue: files, arguments: {input: string}}
          - name: refund
            description: Pays back.
            command: [tee, -a, refunds.log]
            arguments: {order: string, cents: {type: integer, minimum: 1}}
            effect: idempotent
            lock: order/{order}
            approve: {cents: {minimum: 100}}
        """,
        "cashier.json": """
        {"turns": [
            {"calls": [{"tool": "bill", "arguments": {"input": "file"}},
                       {"tool": "refund", "arguments": {"order": "7", "cents": 500}}]},
            {"expect": "500", "say": "Refunded."}]}
        """,
        // Every kind of tool. Its run is never executed, so nothing connects to these addresses.
        "office.yml": """
        name: office
        description: Has every kind of tool.
        model: {name: "openai:small", base_url: "https://model.example/v1", api_key_env: KEY, timeout: 1m}
        instructions: Be brief.
        limits: {turns: 5, tool_calls: 9, parallel_calls: 2, time: 5m, tokens: 1000, cost: 1}
        price: {input: 1, output: 2}
        conversation: {memory_tokens: 500, summarize: true, on_conflict: queue}
        answer: {done: boolean}
        tools:
          - {name: mail, description: Mails., command: cat, on_unknown: fail, time_limit: 5s}
          - name: order
            description: Shows.
            http: GET https://shop.example/orders/{order}
            headers: {Authorization: "Bearer ${SHOP_TOKEN}"}
            arguments: {order: string}
            effect: pure
          - {name: bill, description: Bills., job: sample.bill, queue: files, approve: always, approve_within: 1h}
          - name: resize
            description: Resizes.
            celery: images.resize
            broker: redis://broker.example/0
            results: redis://broker.example/1
            expires: 1h
          - {name: cashier, description: Asks., agent: ./cashier.yml, takes_over: true}
          - {openapi: shop.json, server: "https://shop.example", effects: {GET: pure}}
          - {mcp: "https://tools.example/mcp", only: [find], effects: {find: pure}}
          - {ledger: main, approve: [transfer]}
          - {values: notes/}
          - {locks: order/}
          - {jobs: [files]}
          - {documents: manuals}
          - {memory: customers}
        """,
        "shop.json": """
        {"openapi": "3.1.0", "info": {"title": "Shop", "version": "1"},
         "paths": {"/items": {"get": {"operationId": "list_items", "summary": "Lists.", "responses": {}}}}}
        """,
    ]

    /// Leaves a run with a job that waits for a person, and one that no worker has seen.
    func storeAgentFiles() async throws {
        try FileManager.default.createDirectory(atPath: agentsPath, withIntermediateDirectories: true)
        for (name, text) in Self.files {
            try (text + "\n").write(toFile: "\(agentsPath)/\(name)", atomically: true, encoding: .utf8)
        }
        try await BuiltModules.output(
            of: ["agent", "run", "\(agentsPath)/cashier.yml", "Refund.", "--run-id", "file"] + storeOption
                + nodesOption, status: 77)
        var runs = AgentRuns(store)
        runs.queue = try QueueName("elsewhere")
        let settings = try AgentFile(path: "\(agentsPath)/office.yml").description.settings()
        try await runs.start("office", "Work.", id: "office", settings: settings)
    }

    /// Today's workers accept the stored descriptions, and the waiting run makes each of its calls once.
    func checkAgentFiles() async throws {
        let worker = SampleWorker(sample: self, isFirst: false)
        guard case .created(let request)? = try await worker.runs.entries(of: "office").first?.event else {
            throw BuiltModulesError(description: "the journal of the run office does not begin with its request")
        }
        #expect(try AgentCatalogue(path: agentsPath).description(for: request)?.name == "office")

        // Since 0.3.0 the job begins only after the approval of the other call.
        try await worker.serve(["files"]) {
            try await BuiltModules.output(of: ["agent", "approve", "file:1:1"] + storeOption)
            try await BuiltModules.output(
                of: ["agent", "resume", "file", "--agents", agentsPath] + storeOption + nodesOption)
        }
        #expect(try await worker.runs.end(of: "file")?.text == "Refunded.")
        #expect(try await worker.calls(of: "file") == ["bill"])
        let refunds = try String(contentsOfFile: "\(agentsPath)/refunds.log", encoding: .utf8)
        #expect(refunds.ranges(of: "cents").count == 1, "\(refunds)")
    }
}
