import Foundation
import HoldfastRuntime
import HoldfastTerminal

/// What the plugin of `pytest --races` asks the host. It sets one field, and waits for the reply.
struct SuiteRequest: Sendable, Decodable {
    struct Settings: Sendable, Decodable {
        /// An empty folder for the socket files and the schemas. The plugin removes it at its end.
        let directory: String
        /// The seconds for all races together.
        let budget: Double
        /// The path of the baseline file.
        let baseline: String
        let accepts: Bool
        /// Nil from the plugin of an earlier release.
        let acceptsPartial: Bool?
        /// The number of an operation and the name of an interleaving, such as `2:a3b1`.
        let replay: String?
    }

    struct Schema: Sendable, Decodable {
        let id: Int
        /// The variables of libpq that lead to the test's database.
        let variables: [String: String]
    }

    /// The data that an operation has found in its test.
    struct Snapshot: Sendable, Decodable {
        let operation: SuiteOperation
        /// The id of a ``Schema``; nil if the operation has not used PostgreSQL.
        let schema: Int?
        /// A JSON object with the texts of the records of each table.
        let rows: String
        let keys: [TwinRedis.Entry]
    }

    let begin: Settings?
    /// Copy this schema now, while it exists.
    let schema: Schema?
    /// A test has made this call. Is it to be raced?
    let offer: SuiteOperation?
    let race: Snapshot?
    /// The suite has ended, and these tests have passed.
    let finish: [String]?
}

struct SuiteReply: Sendable, Encodable {
    var isChosen: Bool?
    /// Whether the time budget is used up, so that further calls need no snapshot.
    var isLate: Bool?
    /// A line of progress, or the report.
    var text: String?
    var page: String?
    var junit: String?
    /// The new content of the baseline file, if it is to be written.
    var baseline: String?
    var hasPassed: Bool?
}

/// Chooses, races and reports the operations of one run of `pytest --races`.
actor SuiteSession {
    private static let progressInterval: Duration = .seconds(10)

    private let settings: SuiteRequest.Settings
    private let servers: RaceServers
    private let database: TwinDatabase?
    private let known: KnownFindings
    private let replay: (number: Int, plan: Interleaving)?
    private var choice: OperationChoice = .init()
    private var races: [SuiteReport.Race] = []
    private var spent: Duration = .zero
    private var nextProgress: Duration = .zero
    private var schemaFailures: [Int: RaceError] = [:]
    private var loadedSchema: Int?

    init(_ settings: SuiteRequest.Settings, on servers: RaceServers) async throws {
        // The twins are emptied again and again, so even a server that is only for tests is not good enough.
        guard servers.areAllOwn else { throw RaceError("the races of a suite need servers that Holdfast has started") }
        guard settings.budget > 0, settings.budget <= 86_400 else {
            throw RaceError("--races-budget must be more than 0 seconds, and at most 86400")
        }
        replay = try settings.replay.map { text in
            let parts = text.split(separator: ":").map(String.init)
            guard parts.count == 2, let number = Int(parts[0]), let plan = Interleaving(name: parts[1]),
                [nil, .expiry, .crash].contains(plan.fault), !settings.accepts
            else {
                throw RaceError("give --races-replay as a finding tells it, such as 1:a3b1, without --races-accept")
            }
            return (number, plan)
        }
        known = settings.replay == nil ? try KnownFindings.read(from: settings.baseline) : KnownFindings()
        self.settings = settings
        self.servers = servers
        database = servers.upstream(.postgres).flatMap { TwinDatabase(url: $0.url) }
        // The fork that repeats an operation can open no socket but a local file, which keeps it from the network.
        for (role, name) in [(ServerRole.redis, "redis"), (.postgres, ".s.PGSQL.5432")] {
            guard let server = servers.upstream(role) else { continue }
            try await servers.proxy.listen(at: "\(settings.directory)/\(name)", to: server)
        }
    }

    private var timeLeft: Duration { .seconds(settings.budget) - spent }

    func answer(_ request: SuiteRequest, from process: RaceHost) async throws -> SuiteReply {
        if let schema = request.schema { try await copy(schema) }
        if let operation = request.offer { return SuiteReply(isChosen: choose(operation), isLate: timeLeft <= .zero) }
        if let snapshot = request.race { return try await race(snapshot, in: process) }
        guard let passedTests = request.finish else { return SuiteReply() }
        let report = SuiteReport(
            races, known: known, passedTests: Set(passedTests), accepts: settings.accepts,
            acceptsPartial: settings.acceptsPartial ?? false, seconds: spent.seconds)
        return SuiteReply(
            text: report.text, page: report.html, junit: report.junit,
            baseline: settings.accepts && report.hasPassed ? try report.baseline.text() : nil,
            hasPassed: report.hasPassed)
    }

    private func file(ofSchema id: Int) -> String { "\(settings.directory)/schema-\(id).sql" }

    private func copy(_ schema: SuiteRequest.Schema) async throws {
        do {
            try await TwinDatabase.dumpSchema(at: schema.variables, to: file(ofSchema: schema.id))
        } catch let error as RaceError { schemaFailures[schema.id] = error }
    }

    private func choose(_ operation: SuiteOperation) -> Bool {
        let isKnown = known.findings.contains { $0.test == operation.test && $0.operation == operation.name }
        guard replay.map({ $0.number == operation.number }) ?? choice.choose(operation, isKnown: isKnown) else {
            return false
        }
        guard let doubt = operation.obstacle ?? (timeLeft <= .zero ? OperationSearch.lateDoubt : nil) else {
            return true
        }
        record(OperationSearch.Result(doubt: doubt), of: operation)
        return false
    }

    private func record(_ result: OperationSearch.Result, of operation: SuiteOperation) {
        races.append(SuiteReport.Race(operation: operation, result: result))
        if let doubt = result.doubt, doubt != OperationSearch.lateDoubt { choice.noteFailure(of: operation) }
    }

    private func race(_ snapshot: SuiteRequest.Snapshot, in process: RaceHost) async throws -> SuiteReply {
        let began = servers.runtime.now
        var result = OperationSearch.Result()
        do {
            guard timeLeft > .zero else { throw RaceError(OperationSearch.lateDoubt) }
            let twin = TwinSubject(
                process, database: try await load(snapshot),
                redis: try await TwinRedis(snapshot.keys, servers.inspector))
            var search = OperationSearch(snapshot.operation, on: twin, servers, until: began.advanced(by: timeLeft))
            result = try await search.run(only: replay?.plan)
        } catch {
            try Task.checkCancellation()
            result.doubt = (error as? RaceError)?.description ?? "the copy of its data has failed: \(error)"
        }
        spent += began.duration(to: servers.runtime.now)
        record(result, of: snapshot.operation)
        guard spent >= nextProgress else { return SuiteReply(isLate: timeLeft <= .zero) }
        nextProgress = spent + Self.progressInterval
        let findings = Set(races.flatMap(\.result.findings).map(\.cause.identity)).count
        let progress =
            "\(races.count.counted("race")), \(findings.counted("finding")), "
            + "\(Int(spent.seconds)) of \(Int(settings.budget)) s: \(snapshot.operation.name)"
        return SuiteReply(isLate: timeLeft <= .zero, text: progress.visible)
    }

    private func load(_ snapshot: SuiteRequest.Snapshot) async throws -> TwinDatabase? {
        guard let schema = snapshot.schema else { return nil }
        guard let database else {
            throw RaceError("PostgreSQL's server is not installed here, and the copy needs one. Install it")
        }
        if let failure = schemaFailures[schema] { throw failure }
        if loadedSchema != schema {
            loadedSchema = nil
            try await database.loadSchema(from: file(ofSchema: schema))
            loadedSchema = schema
        }
        try await database.loadRows(snapshot.rows)
        return database
    }
}
