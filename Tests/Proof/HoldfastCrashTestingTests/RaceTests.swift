import HoldfastAgents
import HoldfastChaos
import HoldfastRaces
import Testing

@testable import HoldfastCrashTesting

@Suite("The parts of a race test")
struct RaceTests {
    private static let tasks = "race: [{task: a, calls: [{write: pay}]}, {task: b, calls: [{write: pay}]}]\n"
    private static let program = "start: a\neffects: [{count: a}]\n"

    @Test func theFirstFileCanBeRead() throws {
        let file = try CrashFile(yaml: CrashFile.raceExample, path: "race.yml")
        #expect(file.race?.calls.map(\.isWrite) == [false, true, false, true])
        #expect(file.scriptPath == nil && file.model != nil && !file.separatesRuns)
    }

    @Test(arguments: [
        (program + "race: [{task: a}]", "r.yml:3: race: list two tasks, not 1"),
        (program + "data: {a: {b: 1}}", "r.yml:3: data: applies only to a race"),
        (program + tasks + "data: {a: 1}", "give each record a name and its fields"),
        (program + tasks + "setup: createdb {run}", "write {race} for the id that both share"),
        (program + tasks.replacing("pay}", with: "pay, with: {cents: {cents}}}"), "cents: put a value that begins"),
        (program + tasks.replacing("pay}", with: "pay, if: paid}"), "calls[0].if: a name such as"),
        (program + tasks.replacing("pay}", with: "pay, if: '{a} == b and {c}'}"), "or one comparison such as"),
        (program + tasks.replacing("write:", with: "tool:"), "either as read: get_order or as write: refund"),
        ("start: a\neffects: [{variable: B, mcp: a, sets: {b: 1}}]", "effects[0].sets: applies only to a race"),
        ("agent: a.yml\neffects: [{tool: pay}]", "r.yml:1: agent: applies only to a race"),
        ("agent: a.yml\neffects: [{tool: mail}]\n" + tasks, "a task calls pay; list it"),
        ("agent: a.yml\neffects: [{tool: pay, sets: {a: 1}}]\n" + tasks, "effects[0].record: is missing"),
        ("agent: a.yml\nstart: a\neffects: [{tool: pay}]\n" + tasks, "r.yml:2: start: there is no such field"),
    ])
    func aMistakeNamesItsLineAndTheFix(yaml: String, message: String) {
        let error = #expect(throws: ChaosError.self) { try CrashFile(yaml: yaml, path: "r.yml") }
        #expect(error?.description.contains(message) == true, "\(String(describing: error))")
    }

    @Test(arguments: [(1, 1, 2), (3, 3, 20), (2, 5, 21), (5, 5, 252)])
    func theSearchMakesEachInterleavingOnce(stepsOfA: Int, stepsOfB: Int, interleavings: Int) {
        var (open, made): ([[Racer]], [[Racer]]) = ([[.a], [.b]], [])
        while let plan = open.popLast() {
            var schedule = Schedule(plan)
            func isReady(_ racer: Racer) -> Bool {
                schedule.taken.count { $0 == racer } < (racer == .a ? stepsOfA : stepsOfB)
            }
            while case let ready = Racer.allCases.filter(isReady), schedule.choose(from: ready) != nil {}
            made.append(schedule.taken)
            open += schedule.branches
        }
        #expect(made.count == interleavings && Set(made).count == interleavings)
    }

    @Test func aToolOfAnMCPServerChecksTheVersionInAField() throws {
        let yaml = """
            start: a
            data: {order/7: {cents: 5}}
            reads: [{variable: T, mcp: get, record: "order/{id}"}]
            effects: [{variable: T, mcp: pay, record: "order/{id}", version: rev, sets: {cents: "{old.cents} - {sum}"}}]

            """
        let file = try CrashFile(yaml: yaml + Self.tasks, path: "r.yml")
        var records = Records(try #require(file.race).data, routes: file.routes)
        let pay = ServiceCall(file.routes[0], fields: ["id": 7, "rev": 1, "sum": 2], key: nil, messageID: 1, run: "r")
        let get = ServiceCall(file.routes[1], fields: ["id": 7], key: nil, messageID: 2, run: "r")
        #expect(try records.name(for: pay) == "order/7" && records.refusal(of: pay, to: "order/7") == nil)
        try records.write("order/7", by: .a, pay)
        #expect(try records.refusal(of: pay, to: "order/7")?.values.first?["result"]?["isError"] == true)
        let read = records.read("order/7", by: .b, get).values.first
        #expect(read?["result"]?["structuredContent"] == ["cents": 3, "rev": 2])
    }

    @Test func aListIsReadWholeAndGrowsByEachWrite() throws {
        let yaml = """
            start: x {task}
            model: {}
            data: {refunds: [{id: 1}]}
            effects: [{variable: SHOP, mcp: refund, record: refunds, version: rev}]
            reads: [{variable: SHOP, request: GET /refunds, record: refunds}]

            """
        let file = try CrashFile(yaml: yaml + Self.tasks, path: "r.yml")
        var records = Records(try #require(file.race).data, routes: file.routes)
        try records.write("refunds", by: .a, ServiceCall(file.routes[0], fields: ["id": 7], key: nil, run: "r"))
        let list = ServiceCall(file.routes[1], fields: [:], key: nil, run: "r")
        #expect(records.read("refunds", by: .b, list).values == [[["id": 1], ["id": 7]]])
    }

    @Test func aPlannedTaskThatIsBlockedEndsThePlan() {
        var schedule = Schedule([.a, .b, .b])
        #expect([[.a, .b], [.a], [.a, .b]].map { schedule.choose(from: $0) } == [.a, .a, .a])
        #expect(schedule.hasDiverged && schedule.branches.isEmpty)
    }

    @Test(arguments: [
        ("{cents}", JSONValue.integer(100)), ("{cents} + 2 * {order.items.0} - 1", 105), ("{price} + 0.2", 0.3),
        ("order/{order.id}", "order/7"), ("{order.id}-{order.id}", "7-7"), ("{cents} - -5", 105),
        ("{cents} and more", "100 and more"),
    ])
    func aTemplateIsAValueASumOrAText(source: String, value: JSONValue) throws {
        let fields: JSONValue = ["cents": 100, "price": "0.1", "order": ["id": 7, "items": [3]]]
        #expect(try Template(source).value(in: fields.field) == value)
    }

    @Test(arguments: [
        ("{paid}", false), ("{cents}", true), ("{cents} >= 100", true), ("{cents} - 1 > 99", false),
        ("{state} == 'Open'", true), ("{state} != open", false), ("{fee}", false),
        ("{state} != 'now or never'", true),
    ])
    func aConditionCompares(source: String, holds: Bool) throws {
        let fields: JSONValue = ["cents": 100, "fee": "0.00", "paid": "False", "state": "open"]
        #expect(try Condition(source, isNegated: false)?.holds(in: fields.field) == holds)
    }

    @Test(arguments: [#"{"cents": 5}"#, "{'cents': 5, 'open': True}", #"[{"text": "{\"cents\": 5}"}]"#])
    func theModelReadsAgainAfterARefusalButRepeatsNoWrite(result: String) throws {
        var progress = TaskProgress([
            .init(tool: "get", isWrite: false, name: "get"), .init(tool: "mail", isWrite: true, name: "mail"),
            .init(tool: "set", isWrite: true, arguments: ["cents": "{cents} + 1"], name: "set"),
        ])
        var made: [String] = []
        for (text, isFailure) in [(result, false), ("", false), ("", true), (#"{"cents": 8}"#, false), ("", false)] {
            let next = try #require(try progress.next())
            made.append(next.call.tool + next.arguments.text)
            progress.apply(result: text, looksFailed: isFailure)
        }
        #expect(made == ["get{}", "mail{}", #"set{"cents":6}"#, "get{}", #"set{"cents":9}"#])
        #expect(try progress.next() == nil)
    }
}
