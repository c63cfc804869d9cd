import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastRedis
import HoldfastTesting
import HoldfastTransactions
import HoldfastWorkflows
import Testing
import TransactionFaults

/// The tests of this suite stand in its extensions. They share their servers, and each empties the database.
@Suite(.serialized, .timeLimit(.minutes(3)), SharedServers())
struct TransactionTests {}

struct SharedServers: SuiteTrait, TestScoping {
    @TaskLocal static var current: (cluster: TestCluster, url: String)?

    func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        try await TemporaryPostgres.with { url in
            try await TestCluster.with { cluster in
                try await Self.$current.withValue((cluster, url)) { try await function() }
            }
        }
    }
}

/// A database with a new copy of the schema `holdfast`, an empty account, and two doctors on call.
struct Site {
    let cluster: TestCluster
    let url: String
    /// Nobody taps its statements.
    let database: Database

    var runs: AgentRuns { cluster.runs }

    init() async throws {
        let servers = try #require(SharedServers.current)
        cluster = servers.cluster
        // A test may hold a transaction for as long as a slow machine needs.
        url = servers.url + "?options=-cidle_in_transaction_session_timeout%3D10min"
        database = try Database(url: url, runs: cluster.runs)
        try await execute("DROP SCHEMA IF EXISTS public, holdfast CASCADE")
        try await execute("CREATE SCHEMA public")
        try await database.install()
        try await execute("CREATE TABLE account AS SELECT 0 AS cents")
        try await execute("CREATE TABLE doctors AS SELECT unnest('{ann,bob}'::text[]) AS name, true AS on_call")
        try await execute("CREATE TABLE absences (name text)")
    }

    /// A program that the build has made beside the tests.
    static func program(_ name: String) -> String {
        URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().appending(path: name).path
    }

    func tapped(_ tap: @escaping TappedDriver.Tap) throws -> Database {
        Database(driver: try TappedDriver(url: url, tap: tap), runs: runs)
    }

    /// Acts as somebody outside Holdfast, also from within a step's function.
    func execute(_ statement: SQL) async throws { _ = try await number(statement) }

    func number(_ query: SQL) async throws -> Int? {
        let rows = try await LibPQDriver(url: url).withConnection { try await $0.query(query) }
        return rows.first?.columns.first?.text.flatMap { Int($0) }
    }

    func serving<Input, Output, Value>(
        _ workflow: Workflow<Input, Output>, _ body: () async throws -> Value
    ) async throws -> Value {
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, workflows: workflow)
        return try await cluster.withWorker(handlers, body)
    }

    func result<Input, Output>(of run: String, _ workflow: Workflow<Input, Output>) async throws -> Output? {
        try await runs.result(of: run, workflow, patience: .seconds(120))
    }

    /// The failure of the workflow's code, or nil if it has none.
    func failure(_ code: @escaping @Sendable (WorkflowRun) async throws -> Void) async throws -> Failure? {
        let workflow = Workflow("failing") { (run, _: Int) -> [Failure] in
            do { try await code(run) } catch let error as StepFailure {
                return [
                    Failure(
                        message: error.message, isConflict: error.conflict != nil,
                        mayHaveTakenEffect: error.mayHaveTakenEffect)
                ]
            }
            return []
        }
        return try await cluster.run(workflow, 0).first
    }

    struct Failure: Codable {
        let message: String
        let isConflict: Bool
        let mayHaveTakenEffect: Bool
    }
}
