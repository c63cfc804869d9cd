import HoldfastAgents
import HoldfastChaos
import Testing

@testable import HoldfastCrashTesting

@Suite("Crash files")
struct CrashFileTests {
    @Test func theFirstFileCanBeRead() throws {
        let file = try CrashFile(yaml: CrashFile.example, path: "/app/crash.yml")
        #expect(file.commands[.start] == #"python app.py start {run} "Pay the bills.""#)
        #expect(file.scriptPath == "/app/plan.json" && file.separatesRuns)
        #expect(file.routes.map(\.title) == ["POST /transfer"] && file.routes[0].keys == "Idempotency-Key")
        #expect(try ScriptedModel(json: CrashFile.exampleScript).turns.count == 3)
        #expect(!CrashFile.isAgentFile(CrashFile.example) && CrashFile.isAgentFile("name: clerk\n"))
    }

    @Test(arguments: [
        ("effects: [{count: a}]", "c.yml:1: start: is missing; write the command"),
        ("start: a", "c.yml:1: effects: list what must not happen twice"),
        ("start: a\nefects: []", "c.yml:2: efects: there is no such field; known here: agent, approve, cancel"),
        ("start: a\neffects:\n- {variable: $B, request: POST /a}", "c.yml:3: effects[0].variable: the name of a"),
        ("start: a\neffects:\n- {variable: B, request: 'POST http://b/a'}", "a path without host and query"),
        ("start: a\neffects:\n- {variable: B, request: POST /a, keys: true}", "name the header or field"),
        ("start: a\neffects:\n- {variable: B}", "give either request"),
        ("start: a\neffects:\n- {variable: B, mcp: a, forward: b}", "an address is expected"),
        ("start: a\neffects:\n- {variable: B, mcp: a}\n- {variable: B, mcp: b, forward: 'http://b'}", "c.yml:4: "),
        ("start: a\nmodel: {vary: memo}", "c.yml:2: model.script: is missing"),
        ("start: a\ntimeout: 2h", "c.yml:2: timeout: must be from 100ms to 1h"),
    ])
    func aMistakeNamesItsLineAndTheFix(yaml: String, message: String) {
        let error = #expect(throws: ChaosError.self) { try CrashFile(yaml: yaml, path: "c.yml") }
        #expect(error?.description.contains(message) == true, "\(String(describing: error))")
    }

    @Test func runsGoOneByOneIfACountCannotTellThemApart() throws {
        #expect(try !CrashFile(yaml: "start: a {run}\neffects: [{count: b}]", path: "c").separatesRuns)
    }

    @Test func countsAreReadAsDatabasesPrintThem() throws {
        #expect(try EffectCounts.parse("order 7|2\r\n\nb,1\nc\t3\n  4 \n") == ["order 7": 2, "b": 1, "c": 3, "": 4])
        #expect(throws: ChaosError.self) { try EffectCounts.parse(" count \n-----\n 4\n(1 row)") }
    }

    @Test func theSameEffectIsRecognisedByItsFields() {
        var route = Route(variable: "B", pattern: .mcp(tool: "pay"), isEffect: true, keys: "key")
        let fields: JSONValue = ["payee": ["iban": "DE1"], "note": "for crash_1", "key": "k"]
        let call = ServiceCall(route, fields: fields, key: nil, run: "crash_1")
        #expect(call.identity == #"pay note="for {run}" payee={"iban":"DE1"}"# && call.key == "k")
        route.same = ["payee.iban"]
        let other = ServiceCall(route, fields: fields, key: nil, run: "crash_1")
        #expect(other.identity == #"pay payee.iban="DE1""#)
        var log = EffectLog()
        #expect([call, call, other].map { log.apply($0) } == [.done(1), .replayed(1), .conflict])
    }
}
