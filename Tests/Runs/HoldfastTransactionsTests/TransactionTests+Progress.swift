import HoldfastAgents
import HoldfastTesting
import HoldfastTransactions
import HoldfastWorkflows
import TestTags
import TestWorld
import Testing

/// Each write has a way through, also beside a busy table or after a slow report.
extension TransactionTests {
    private struct Payment: Codable { let cents: Int }

    private static let absence: SQL = "INSERT INTO absences VALUES ('ann')"

    @Sendable private static func countAbsences(_ db: Transaction, _: Payment) async throws -> Int? {
        try await db.first("SELECT count(*) FROM absences", as: Int.self)
    }

    @Sendable private static func book(_ db: Transaction, _ payment: Payment) async throws {
        try await db.execute("UPDATE account SET cents = cents + \(payment.cents)")
    }

    @Test(arguments: [true, false]) func browsingCountsOnlyForAWriteThatNamesIt(isNamed: Bool) async throws {
        let site = try await Site()
        let absences = site.database.read("absences", browsing: true, Self.countAbsences)
        let pay = site.database.write("pay", mustRead: isNamed ? [absences] : [], Self.book)
        let failure = try await site.failure { run in
            try await absences(run, Payment(cents: 5))
            try await run.step("outsider", .pure) { try await site.execute(Self.absence) }
            try await pay(run, Payment(cents: 5))
        }
        #expect(failure?.isConflict == (isNamed ? true : nil))
    }

    @Test func theSecondApprovalStands() async throws {
        let site = try await Site()
        let absences = site.database.read("absences", Self.countAbsences)
        let pay = site.database.write("pay", approval: .always, Self.book)
        let model = ScriptedModel(turns: [
            .init(calls: [.init("absences", ["cents": 5])]),
            .init(calls: [.init("pay", ["cents": 5])]),
            .init(calls: [.init("pay", ["cents": 5])], expect: "now gives: 1"),
            .init(calls: [.init("pay", ["cents": 5])], expect: "now gives: 2"),
            .init(say: "paid"),
        ])
        _ = try await site.cluster.run(Agent(model: model, tools: try ToolSet([absences, pay])), "Pay") { _ in
            try await site.execute(Self.absence)
            return .approve(arguments: nil)
        }
        #expect(try await site.number("SELECT count(*) FROM absences") == 2)
        #expect(try await site.number("SELECT cents FROM account") == 5)
    }

    @Test func aRowThatChangesDuringEachFirstCheckCanBeWritten() async throws {
        let site = try await Site()
        let report = site.database.read("report") { (_, _: NoResult) -> Int in
            try await site.execute(
                "UPDATE account SET cents = cents + 1 WHERE EXISTS (SELECT FROM account FOR UPDATE SKIP LOCKED)")
            return 0
        }
        let pay = site.database.write("pay", Self.book)
        _ = try await site.failure { run in
            try await report(run, NoResult())
            try await pay(run, Payment(cents: 100))
        }
        #expect(try await site.number("SELECT cents FROM account") == 103)
    }

    /// PostgreSQL ends each transaction of this test that is idle for 0.7 s.
    @Test(.lane(.alone)) func anOperatorDecidesAboutAReadThatIsTooSlow() async throws {
        let site = try await Site()
        let database = try Database(url: site.url, runs: site.runs) {
            try await $0.execute("SET LOCAL idle_in_transaction_session_timeout = 700")
        }
        let report = database.read("report") { (db, _: Payment) in
            try await db.first("SELECT 1 FROM pg_sleep(0.8)", as: Int.self)
        }
        let pay = database.write("pay", Self.book)
        let model = ScriptedModel(turns: [
            .init(calls: [.init("report", ["cents": 5])]), .init(calls: [.init("pay", ["cents": 5])]),
            .init(say: "paid"),
        ])
        let questions = Log<String>()
        _ = try await site.cluster.run(Agent(model: model, tools: try ToolSet([report, pay])), "Pay") { question in
            questions.add("\(question)")
            return .approve(arguments: nil)
        }
        #expect(questions.all.map { $0.contains("too slow") } == [true])
        #expect(try await site.number("SELECT cents FROM account") == 5)
    }
}
