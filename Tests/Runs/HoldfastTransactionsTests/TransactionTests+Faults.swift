import HoldfastAgents
import HoldfastProcess
import HoldfastTesting
import HoldfastTransactions
import HoldfastWorkflows
import TestWorld
import Testing
import TransactionFaults

/// A write takes effect once, whatever happens around its commit.
extension TransactionTests {
    @Test(arguments: ["before", "after"])
    func aWorkerIsKilledAtTheCommit(moment: String) async throws {
        let site = try await Site()
        let workflow = site.database.deposits()
        let run = try await site.runs.start(workflow, 5).id
        let worker = Command(Site.program("transaction-worker"), [site.cluster.storeURL, site.url, moment])
        #expect(try await ChildProcess.start(worker).wait() == .signalled(9))
        #expect(try await site.number("SELECT cents FROM account") == (moment == "after" ? 5 : 0))
        #expect(try await site.serving(workflow) { try await site.result(of: run, workflow) } == 5)
        #expect(try await site.number("SELECT cents FROM account") == 5)
    }

    @Test(arguments: [(true, 5), (false, 10)])
    func theAnswerToACommitIsLost(keepsKey: Bool, cents: Int) async throws {
        let site = try await Site()
        let commits = Log<Void>()
        let database = try site.tapped { statement in
            let rows = try await statement.pass()
            guard statement.commitsWrite, commits.all.isEmpty else { return rows }
            commits.add(())
            if !keepsKey { try await site.execute("DELETE FROM holdfast.keys") }
            throw SQLError(message: "the connection has broken")
        }
        let deposit = database.write("deposit") { (db, cents: Int) in
            try await db.execute("UPDATE account SET cents = cents + \(cents)")
        }
        #expect(try await site.failure { try await deposit($0, 5) } == nil)
        #expect(try await site.number("SELECT cents FROM account") == cents)
    }

    /// The first commit is still under way when another try is refused. The step must not be reported as not done.
    @Test func aRefusalWaitsForAnEarlierCommit() async throws {
        let site = try await Site()
        let commits = Log<Void>()
        let database = try site.tapped { statement in
            if !commits.all.isEmpty, statement.sql.text.contains("begin_step") {
                throw SQLError(code: "42501", message: "permission denied")
            }
            let rows = try await statement.pass()
            guard statement.commitsWrite else { return rows }
            commits.add(())
            throw SQLError(message: "the connection has broken")
        }
        #expect(try await site.cluster.run(database.deposits(), 5) == 5)
    }

    @Test func anOutageAndAMissingMigrationAreWaitedFor() async throws {
        let site = try await Site()
        let calls = Log<Void>()
        let note = site.database.write("note") { (db, text: String) in
            calls.add(())
            // The function catches the error, and that must not hide the outage.
            if calls.all.count <= 2 {
                try? await db.execute("SELECT pg_terminate_backend(pg_backend_pid())")
                return
            }
            if calls.all.count == 4 { try await site.execute("CREATE TABLE notes (text text)") }
            try await db.execute("INSERT INTO notes VALUES (\(text))")
        }
        #expect(try await site.failure { try await note($0, "hello") } == nil)
        #expect(try await site.number("SELECT count(*) FROM notes") == 1)
    }

    @Test(arguments: [
        ("INSERT INTO limits VALUES (1), (1)", "23505"), ("/* a /* b */ */ ; commit", "must not end itself"),
        ("ROLLBACK AND CHAIN", "must not end itself"), ("SELECT pg_advisory_lock(1)", "pg_advisory_xact_lock"),
        ("SELECT 1 / 0", "25P02"),
    ])
    func aMistakeRollsBackEvenIfItIsCaught(statement: String, reason: String) async throws {
        let site = try await Site()
        try await site.execute("CREATE TABLE limits (id int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        let write = site.database.write("write") { (db, statement: String) in
            try await db.execute("UPDATE account SET cents = 1")
            try? await db.execute(SQL(unescaped: statement))
        }
        let failure = try #require(try await site.failure { try await write($0, statement) })
        #expect(failure.message.contains(reason) && !failure.mayHaveTakenEffect, "\(failure)")
        #expect(try await site.number("SELECT cents FROM account") == 0)
    }

    @Test func aStoredResultAnswersOnlyItsOwnCall() async throws {
        let site = try await Site()
        let workflow = site.database.deposits()
        var questions: [String] = []
        func deposit(_ cents: Int, customer: String) async throws -> Int? {
            var request = RunRequest(agent: workflow.name, input: "\(cents)")
            request.context = RunContext(["customer": customer])
            let run = try await site.runs.start(request, id: "reused").id
            while try await !site.runs.resume(run, workflow).status.isOver {
                for approval in try await site.runs.approvals(of: run) {
                    questions.append("\(approval.question.reason)")
                    try await site.runs.decide(approval.id, RunDecision(.approve(arguments: nil), by: "test"))
                }
            }
            let result = try await site.result(of: run, workflow)
            _ = try await site.runs.erase(.context(name: "customer", value: customer))
            #expect(try await site.runs.forget(id: run))
            return result
        }
        #expect(try await deposit(5, customer: "ann") == 5)
        #expect(try await deposit(5, customer: "ann") == 5)
        #expect(try await deposit(7, customer: "bob") == 12)
        #expect(questions.isEmpty)
        #expect(try await deposit(7, customer: "eve") == 19)
        #expect(questions.count == 1 && questions[0].contains("a similar transaction"))
    }

    @Test func aDatabaseThatHasLostTheRunsLastWriteNeedsAPerson() async throws {
        let site = try await Site()
        let deposit = site.database.write("deposit") { (db, cents: Int) in
            try await db.execute("UPDATE account SET cents = cents + \(cents)")
        }
        let workflow = Workflow("twice") { (run, cents: Int) in
            try await deposit(run, cents)
            try await run.step("restore", .idempotent) { try await site.execute("DELETE FROM holdfast.keys") }
            try await deposit(run, cents)
        }
        let balances = Log<Int?>()
        _ = try await site.cluster.run(workflow, 5) { question in
            #expect("\(question.reason)".contains("previous write"))
            balances.add(try await site.number("SELECT cents FROM account"))
            return .approve(arguments: nil)
        }
        #expect(balances.all == [5])
        #expect(try await site.number("SELECT cents FROM account") == 10)
    }
}
