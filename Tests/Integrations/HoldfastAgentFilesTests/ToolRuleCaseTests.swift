import Checkout
import Foundation
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastLocks
import LocalHTTPServer
import TestWorld
import Testing

/// Runs the table of cases that the Python package runs too.
@Suite("A tool's rules mean the same everywhere", .timeLimit(.minutes(3))) struct ToolRuleCaseTests {
    /// Executes a run with one call of the tool, whose body is `act`. Returns false if the rules are rejected.
    private typealias Place = @Sendable (RuleCase, AgentFileWorld, _ act: @escaping Act) async throws -> Bool
    /// Returns whether the call succeeds.
    private typealias Act = @Sendable () async throws -> Bool

    @Test func inSwift() async throws {
        try await check { rule, world, act in
            guard let rules = rule.swiftRules else { return false }
            let parameters = JSONSchema.object([.optional("order", .string()), .optional("cents", .integer())])
            var tool = AnyTool(name: "act", description: "Acts.", parameters: parameters, effect: rules.effect) {
                _, _ in
                guard try await act() else { throw ToolError.outcomeUnknown("down") }
                return "done"
            }
            tool.rules = rules
            guard let tools = try? ToolSet([tool]) else { return false }
            let model = ScriptedModel(turns: [.init(calls: [.init("act", rule.arguments)]), .init(say: "Done.")])
            var (runs, request) = (world.runs, RunRequest(agent: "clerk", input: "go"))
            (runs.locks, request.context) = (world.locks, rule.context)
            _ = try await runs.run(request, id: rule.id) { _ in Agent(model: model, tools: tools) }
            return true
        }
    }

    @Test func inAnAgentFile() async throws {
        try await check { rule, world, act in
            try await LocalHTTPServer.run { _, responder in
                try await responder.answer(try await act() ? 200 : 500, [], "{}")
            } _: { server in
                let tools = "  - \(rule.fileTool(url: server.url).text)\ncontext: [\(rule.contextNames)]"
                guard let file = try? world.agent(tools, call: "act", rule.arguments) else { return false }
                _ = try await world.journal(file, id: rule.id, context: rule.context)
                return true
            }
        }
    }

    private func check(_ place: @escaping Place) async throws {
        let cases = try RuleCase.all()
        try #require(!cases.isEmpty)
        try await AgentFileWorld.run { world in
            for rule in cases {
                let name = Comment(rawValue: rule.json["name"]?.string ?? "")
                let calls = Log<[String]>()
                let isValid = try await place(rule, world) {
                    calls.add(try await Self.held(of: rule.list("locked") + rule.list("reads"), on: world.locks))
                    return calls.all.count > rule.number("fails") ?? 0
                }
                let asks = isValid ? try await !world.runs.approvals(of: rule.id).isEmpty : false
                let found = !isValid ? "invalid" : asks ? "asks" : calls.all.isEmpty ? "refused" : "made"
                #expect(found == rule.json["expect"]?.string, name)
                let count = rule.number("calls") ?? (found == "made" ? 1 : 0)
                #expect(calls.all == Array(repeating: rule.list("locked"), count: count), name)
                guard found == "made" else { continue }
                var observed: CallObservation?
                for case .observed(_, let last) in try await world.runs.entries(of: rule.id).map(\.event) {
                    observed = last
                }
                #expect((observed?.readNames ?? []) == rule.list("reads"), name)
                #expect((observed?.writtenNames ?? []) == rule.list("writes"), name)
            }
        }
    }

    private static func held(of names: [String], on locks: LockCluster) async throws -> [String] {
        var held: [String] = []
        for name in Set(names).sorted() {
            do { try await locks.withLock(name, wait: .none) { _ in } } catch LockError.held { held.append(name) }
        }
        return held
    }
}

/// One entry of Tests/Support/Cases/tool-rules.json.
private struct RuleCase: Sendable {
    let id: String
    let json: JSONValue

    static func all() throws -> [RuleCase] {
        let file = Checkout.root.appending(path: "Tests/Support/Cases/tool-rules.json")
        let cases = try JSONValue(text: String(contentsOf: file, encoding: .utf8))["cases"]?.array ?? []
        return cases.enumerated().map { RuleCase(id: "case-\($0.offset)", json: $0.element) }
    }

    private var rules: [String: JSONValue] { json["rules"]?.object ?? [:] }
    var arguments: JSONValue { json["arguments"] ?? [:] }
    var context: RunContext { RunContext((json["context"]?.object ?? [:]).compactMapValues(\.string)) }
    var contextNames: String { context.values.keys.joined(separator: ", ") }

    func list(_ field: String) -> [String] { (json[field]?.array ?? []).compactMap(\.string) }

    func number(_ field: String) -> Int? { json[field]?.integer.map { Int($0) } }

    func fileTool(url: String) -> JSONValue {
        func argument(_ name: String, _ type: JSONValue) -> JSONValue {
            ["type": type, "optional": .bool(!JSONValue.object(rules).text.contains("{\(name)}"))]
        }
        var tool = rules
        tool["lock"] = tool.removeValue(forKey: "locks")
        if tool["approve"] == .bool(true) { tool["approve"] = "always" }
        if var retry = tool["retry"]?.object {
            for (name, value) in retry where name != "factor" {
                retry[name] = .string("\(Int((Double(value.text) ?? 0) * 1000))ms")
            }
            tool["retry"] = .object(retry)
        }
        (tool["name"], tool["description"], tool["http"]) = ("act", "Acts.", .string("POST \(url)"))
        tool["arguments"] = ["order": argument("order", "string"), "cents": argument("cents", "integer")]
        return .object(tool)
    }

    /// The rules in the public types. Nil if those cannot say them, which is how Swift rejects them.
    var swiftRules: ToolRules? {
        func names(_ field: String) -> [NameTemplate] {
            (rules[field]?.array ?? []).compactMap(\.string).map { NameTemplate($0) }
        }
        // A tool in Swift always names its effect. The default stands in for it, except where the case is about that.
        if rules["effect"] == nil, !names("reads").isEmpty, names("writes").isEmpty { return nil }
        let effects: [String?: ToolEffect] = ["pure": .pure, "idempotent": .idempotent]
        var result = ToolRules(effect: effects[rules["effect"]?.string] ?? .unprotected(onUnknown: .askHuman))
        result.names = SharedNames(
            reads: names("reads"), writes: names("writes"), locks: names("locks"),
            recheck: rules["recheck"] == .bool(true) ? .wholeResult : nil, mustRead: rules["must_read"] == .bool(true))
        result.retry = swiftRetry
        if rules["approve"] == .bool(true) { result.approval = .always }
        guard let conditions = rules["approve"]?.object else { return result }
        let schemas = conditions.compactMapValues { condition -> JSONSchema? in
            if let minimum = condition["minimum"]?.integer { return .integer(minimum...Int64.max) }
            return condition["enum"]?.array.map { .choice($0.compactMap(\.string)) }
        }
        result.approval = .when(schemas)
        return schemas.count == conditions.count ? result : nil
    }

    private var swiftRetry: CallRetry? {
        func span(_ name: String) -> Duration? {
            rules["retry"]?[name].flatMap { Double($0.text) }.map { .seconds($0) }
        }
        guard rules["retry"] != nil || rules["attempts"] != nil else { return nil }
        var policy = CallRetry.within(span("total_time") ?? .seconds(120))
        policy.base = span("first_pause") ?? policy.base
        policy.longest = span("longest_pause") ?? policy.longest
        policy.factor = rules["retry"]?["factor"].flatMap { Double($0.text) } ?? policy.factor
        policy.attempts = rules["attempts"]?.integer.map { Int($0) } ?? policy.attempts
        return policy
    }
}
