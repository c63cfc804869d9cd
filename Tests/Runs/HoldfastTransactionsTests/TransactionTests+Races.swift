import Checkout
import Foundation
import HoldfastAgents
import HoldfastProcess
import HoldfastTesting
import HoldfastTransactions
import HoldfastWorkflows
import PythonEnvironment
import TestWorld
import Testing
import TransactionFaults

/// Two doctors each leave if they have read that both are on call. In every serial order one of them stays.
extension TransactionTests {
    enum Protection: Sendable {
        /// The reads are repeated inside the transaction, where SERIALIZABLE sees them.
        case readsInside
        case commitLock
        /// The reads are repeated on committed data just before the commit.
        case lastCheck
    }

    @Test(
        arguments: [
            (false, nil, 1), (false, .readsInside, 0), (true, nil, 1), (true, .commitLock, 0), (true, .lastCheck, 0),
        ] as [(Bool, Protection?, Int)])
    func twoSwiftRunsAreSerial(locksRow: Bool, without removed: Protection?, staying: Int) async throws {
        let site = try await Site()
        let rota = try Rota(site, locksRow: locksRow, without: removed)
        try await site.serving(rota.workflow) {
            let ann = try await site.runs.start(rota.workflow, "ann").id
            await rota.commits.wait { $0.count == 1 }
            let bob = try await site.runs.start(rota.workflow, "bob").id
            try await eventually { try await site.hasWaiterForCommitLock() || rota.commits.all.count == 2 }
            rota.firstCommit.open()
            #expect(try await site.result(of: ann, rota.workflow) == true)
            rota.laterCommits.open()
            #expect(try await site.result(of: bob, rota.workflow) == (staying == 0))
        }
        #expect(try await site.number(Rota.onCall) == staying)
    }

    @Test(
        arguments: [(false, false, nil, 1), (false, true, nil, 1), (true, false, nil, 1), (true, true, .commitLock, 0)]
            as [(Bool, Bool, Protection?, Int)])
    func aSwiftRunAndAPythonRunAreSerial(
        swiftLocks: Bool, pythonLocks: Bool, without removed: Protection?, staying: Int
    ) async throws {
        let site = try await Site()
        let rota = try Rota(site, locksRow: swiftLocks, without: removed)
        rota.laterCommits.open()
        try await site.serving(rota.workflow) {
            let ann = try await site.runs.start(rota.workflow, "ann").id
            await rota.commits.wait { $0.count == 1 }
            let bob = try await site.python(pythonLocks ? "leave-with-lock" : "leave")
            try await eventually { try await site.hasWaiterForCommitLock() || !bob.isRunning }
            rota.firstCommit.open()
            let hasAnnLeft = try await site.result(of: ann, rota.workflow) == true
            let hasBobLeft = try await bob.output?.readAll() == Array("True\n".utf8)
            #expect(await bob.wait().isSuccess)
            #expect([hasAnnLeft, hasBobLeft].count { !$0 } == staying)
        }
        #expect(try await site.number(Rota.onCall) == staying)
    }

    @Test func noUpdateOfManyRunsIsLost() async throws {
        let site = try await Site()
        let get = site.database.read("get") { (db, _: NoResult) in
            try await db.first("SELECT cents FROM account", as: Int.self) ?? 0
        }
        let set = site.database.write("set") { (db, cents: Int) in
            try await db.execute("UPDATE account SET cents = \(cents)")
        }
        let workflow = Workflow("count") { (run, input: NoResult) -> Int in
            while true {
                let next = try await get(run, input) + 1
                do {
                    try await set(run, next)
                    return next
                } catch let failure as StepFailure where failure.conflict != nil {}
            }
        }
        var runs: [String] = []
        for _ in 1...6 { runs.append(try await site.runs.start(workflow, NoResult()).id) }
        var numbers: Set<Int?> = []
        try await site.serving(workflow) {
            for run in runs { numbers.insert(try await site.result(of: run, workflow)) }
        }
        #expect(numbers == [1, 2, 3, 4, 5, 6])
    }

    /// At SERIALIZABLE the function's snapshot would be older than its lock.
    @Test(arguments: [(nil, 70), (.serializable, 100)] as [(Isolation?, Int)])
    func aFunctionWithALockSeesWhatTheLastHolderWrote(isolation: Isolation?, seen: Int) async throws {
        let site = try await Site()
        try await site.execute("UPDATE account SET cents = 100")
        let look = site.database.write("look", isolation: isolation) { (db, _: NoResult) in
            // The last holder of the lock commits after this transaction has begun.
            try await site.execute("UPDATE account SET cents = 70")
            try await db.execute("SELECT pg_advisory_xact_lock(7)")
            return try await db.first("SELECT cents FROM account", as: Int.self)
        }
        let workflow = Workflow("look") { (run, input: NoResult) in try await look(run, input) ?? 0 }
        #expect(try await site.cluster.run(workflow, NoResult()) == seen)
    }
}

/// The workflow of a doctor who wants to leave. Each write waits at a gate just before its commit.
private struct Rota {
    static let onCall: SQL = "SELECT 2 - count(*) FROM absences"

    let commits = Log<Void>()
    let firstCommit = Gate()
    let laterCommits = Gate()
    let workflow: Workflow<String, Bool>

    init(_ site: Site, locksRow: Bool, without removed: TransactionTests.Protection?) throws {
        let database = try site.tapped { [commits, firstCommit, laterCommits] statement in
            if statement.commitsWrite {
                let gate = commits.all.isEmpty ? firstCommit : laterCommits
                commits.add(())
                try await gate.pass()
            }
            let text = statement.sql.text
            if removed == .commitLock, text.contains("lock_commit") { return [] }
            let isBlind = text == Self.onCall.text && removed == (statement.isOfWrite ? .readsInside : .lastCheck)
            return try await statement.send(isBlind ? "SELECT 2" : statement.sql)
        }
        let count = database.read("on_call") { (db, _: NoResult) in try await db.first(Self.onCall, as: Int.self) }
        let leave = database.write("leave") { (db, name: String) in
            if locksRow { try await db.execute("SELECT FROM doctors WHERE name = \(name) FOR UPDATE") }
            try await db.execute("INSERT INTO absences VALUES (\(name))")
        }
        workflow = Workflow("leave") { run, name -> Bool in
            while try await count(run, NoResult()) == 2 {
                do {
                    try await leave(run, name)
                    return true
                } catch let failure as StepFailure where failure.conflict != nil {}
            }
            return false
        }
    }
}

extension Site {
    fileprivate func hasWaiterForCommitLock() async throws -> Bool {
        try await number("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted") == 1
    }

    /// Starts clients/python/tests/frameworks/swift_peer.py on the same servers.
    func python(_ task: String) async throws -> ChildProcess {
        let root = Checkout.root.path
        let python = "\(root)/.build/python-venv/bin/python"
        try await PythonEnvironment.python.install(unlessPresent: python)
        var command = Command(python, ["\(root)/clients/python/tests/frameworks/swift_peer.py", task])
        command.environment = .inheritAnd([
            "HOLDFAST_STORE": cluster.storeURL, "HOLDFAST_NODES": cluster.nodeURLs.joined(separator: ","),
            "HOLDFAST_PROGRAM": Environment.variable("HOLDFAST_PROGRAM") ?? Self.program("holdfast"),
            "PYTHONPATH": "\(root)/clients/python/src", "DATABASE_URL": url,
        ])
        command.output = .pipe
        return try await ChildProcess.start(command)
    }
}
