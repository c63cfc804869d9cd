import HoldfastAgents
import HoldfastTesting
import HoldfastTransactions
import HoldfastWorkflows
import TestWorld
import Testing

/// Every read counts, for writes and for other effects, in workflows and for agents.
extension TransactionTests {
    private struct Doctor: Codable { let name: String }

    private struct Ward {
        let isOnCall: TransactionTool<Doctor, Bool>
        let pay: TransactionTool<Doctor, NoResult>
        let payments = Log<String>()

        init(_ database: Database, approval: ToolApproval = .never) {
            isOnCall = database.read("is_on_call") { (db, doctor: Doctor) -> Bool in
                let query: SQL = "SELECT on_call FROM doctors WHERE name = \(doctor.name)"
                guard let isOnCall = try await db.first(query, as: Bool.self) else {
                    throw ToolError.refused("there is no such doctor")
                }
                return isOnCall
            }
            pay = database.write("pay", approval: approval, mustRead: [isOnCall]) {
                [payments] (db, doctor: Doctor) -> Void in
                payments.add(doctor.name)
                try await db.execute("UPDATE account SET cents = cents + 100")
            }
        }
    }

    @Test(arguments: [("ann", true), ("bob", false)])
    func aReadOfAnotherTableStopsAWriteAndAMail(changed: String, isConflict: Bool) async throws {
        let site = try await Site()
        let ward = Ward(site.database)
        let mails = Log<Void>()
        for isMail in [false, true] {
            let failure = try await site.failure { run in
                try await ward.isOnCall(run, Doctor(name: "ann"))
                try await run.step("outsider", .pure) {
                    try await site.execute("UPDATE doctors SET on_call = NOT on_call WHERE name = \(changed)")
                }
                if isMail { return try await run.step("mail") { mails.add(()) } }
                try await ward.pay(run, Doctor(name: "ann"))
            }
            #expect(failure?.isConflict == (isConflict ? true : nil), "\(failure as Any)")
        }
        #expect(ward.payments.all.count == (isConflict ? 0 : 1))
        #expect(mails.all.count == (isConflict ? 0 : 1))
    }

    @Test func anErrorIsAReadToo() async throws {
        let site = try await Site()
        let ward = Ward(site.database)
        let failure = try await site.failure { run in
            do { try await ward.isOnCall(run, Doctor(name: "eve")) } catch is StepFailure {}
            try await run.step("outsider", .pure) { try await site.execute("INSERT INTO doctors VALUES ('eve', true)") }
            try await ward.pay(run, Doctor(name: "eve"))
        }
        #expect(failure?.isConflict == true && ward.payments.all.isEmpty)
    }

    /// With a lock of its own, the function sees what others commit after the write's first check.
    @Test(arguments: [true, false]) func anErrorIsAConflictIfTheReadsHaveChanged(_ hasChanged: Bool) async throws {
        let site = try await Site()
        let ward = Ward(site.database)
        let page = site.database.write("page", isolation: .readCommitted) { (_, _: NoResult) -> Void in
            if hasChanged { try await site.execute("UPDATE doctors SET on_call = false") }
            throw ToolError.refused("nobody answers")
        }
        let failure = try await site.failure { run in
            try await ward.isOnCall(run, Doctor(name: "ann"))
            try await page(run, NoResult())
        }
        #expect(failure?.isConflict == hasChanged)
    }

    @Test func theLocksOfAnEarlierCallDoNotChooseTheLevelOfAnError() async throws {
        let site = try await Site()
        let check = site.database.write("check") { (db, locks: Bool) -> Void in
            if locks {
                try await db.execute("SELECT 1 FROM account FOR UPDATE")
                return
            }
            throw ToolError.refused(try await db.first("SHOW transaction_isolation", as: String.self) ?? "")
        }
        let failure = try await site.failure { run in
            try await check(run, true)
            try await check(run, false)
        }
        #expect(failure?.message.contains("serializable") == true, "\(failure as Any)")
    }

    @Test func anAuthorsOwnWriteIsNoConflict() async throws {
        let site = try await Site()
        let ward = Ward(site.database)
        let leave = site.database.write("leave") { (db, _: NoResult) in
            try await db.execute("UPDATE doctors SET on_call = false")
        }
        let failure = try await site.failure { run in
            try await ward.isOnCall(run, Doctor(name: "ann"))
            try await leave(run, NoResult())
            try await ward.pay(run, Doctor(name: "ann"))
            // The run has read nothing about Bob.
            try await ward.pay(run, Doctor(name: "bob"))
        }
        #expect(failure?.isConflict == true && ward.payments.all == ["ann"])
    }

    @Test func aModelGetsTheNewResultAfterAnApproval() async throws {
        let site = try await Site()
        let ward = Ward(site.database, approval: .always)
        let model = ScriptedModel(turns: [
            .init(calls: [.init("is_on_call", ["name": "ann"])]),
            .init(calls: [.init("pay", ["name": "ann"])], expect: "true"),
            .init(calls: [.init("pay", ["name": "ann"])], expect: "now gives: false"),
            .init(say: "paid"),
        ])
        let agent = Agent(model: model, tools: try ToolSet([ward.isOnCall, ward.pay]))
        let end = try await site.cluster.run(agent, "Pay Ann") { _ in
            try await site.execute("UPDATE doctors SET on_call = false")
            return .approve(arguments: nil)
        }
        #expect(end.text == "paid", "\(end)")
        #expect(try await site.number("SELECT cents FROM account") == 100)
    }

    @Test(arguments: [[], ["cents"]])
    func aFieldThatDiffersEachTimeIsNamed(compare: [String]) async throws {
        struct Balance: Codable {
            let cents: Int
            let moment: String
        }
        let site = try await Site()
        let balances = site.database.read("balances", compare: compare) { (db, _: NoResult) in
            try await db.rows("SELECT cents, random()::text AS moment FROM account", as: Balance.self)
        }
        let failure = try await site.failure { run in
            try await balances(run, NoResult())
            try await run.step("mail") {}
        }
        #expect(failure?.message.contains("moment") == (compare.isEmpty ? true : nil), "\(failure as Any)")
    }

    @Test func whatCannotBeCheckedIsRefused() async throws {
        let site = try await Site()
        let ward = Ward(site.database)
        let nested = site.database.write("nested") { (_, _: NoResult) in
            try await site.database.transaction { try await $0.execute("UPDATE account SET cents = 1") }
        }
        let writing = site.database.read("writing") { (db, _: NoResult) in
            try await db.first("UPDATE account SET cents = 1 RETURNING cents", as: Int.self)
        }
        let denied = try Database(url: site.url, runs: site.runs) { try await $0.execute("SET LOCAL ROLE nobody") }
        let deniedRead = Ward(denied).isOnCall
        let failures = [
            "nobody": try await site.failure { try await deniedRead($0, Doctor(name: "ann")) },
            "of its own": try await site.failure { run in
                try await run.step("outer", .pure) { try await ward.isOnCall.call(["name": "ann"], context: $0) }
            },
            "8192 bytes": try await site.failure {
                try await ward.isOnCall($0, Doctor(name: String(repeating: "a", count: 9000)))
            },
            "another one": try await site.failure { try await nested($0, NoResult()) },
            "25006": try await site.failure { try await writing($0, NoResult()) },
        ]
        for (reason, failure) in failures { #expect(failure?.message.contains(reason) == true, "\(failure as Any)") }
        #expect(try await site.number("SELECT cents FROM account") == 0)
    }

    @Test func theSetupRunsOnEachConnectionOfAStep() async throws {
        let site = try await Site()
        let database = try Database(url: site.url, runs: site.runs) { db in
            try await db.execute("SELECT set_config('app.run', \(db.step?.runID), true)")
        }
        let query: SQL = "SELECT current_setting('app.run')"
        let read = database.read("read") { (db, _: NoResult) in try await db.first(query, as: String.self) }
        let write = database.write("write") { (db, _: NoResult) in try await db.first(query, as: String.self) }
        let workflow = Workflow("tenant") { (run, input: NoResult) in
            [try await read(run, input), try await write(run, input)] == [run.id, run.id]
        }
        #expect(try await site.cluster.run(workflow, NoResult()))
    }
}
