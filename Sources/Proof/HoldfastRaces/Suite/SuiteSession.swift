import Foundation
import HoldfastRuntime
import HoldfastTerminal

/// What the process of `pytest --races` or `holdfast verify job` asks the host. It sets one field, and waits for the
/// reply.
struct SuiteRequest: Sendable, Decodable {
    struct Settings: Sendable, Decodable {
        /// An empty folder for the socket files and the schemas. The plugin removes it at its end.
        let directory: String
        /// The seconds for all races together.
        let budget: Double
        /// The path of the baseline file.
        let baseline: String
        let accepts: Bool
        /// Nil for `holdfast verify job`.
        let acceptsPartial: Bool?
        /// The ``SuiteOperation/numbers`` and the name of an interleaving, such as `2:a3b1`.
        let replay: String?
        let isJob: Bool?
        /// The names of the tables, columns and effects that are not compared.
        let ignored: [String]?
    }

    struct Schema: Sendable, Decodable {
        let id: Int
        /// The variables of libpq that lead to the test's database.
        let variables: [String: String]
        /// The statements that make its roles.
        let roles: String
    }

    /// The data that an operation has found in its test.
    struct Snapshot: Sendable, Decodable {
        let operation: SuiteOperation
        let isSimilar: Bool?
        /// The id of a ``Schema``; nil if the operation has not used PostgreSQL.
        let schema: Int?
        /// A JSON object with the texts of the records of each table.
        let rows: String
        /// The tables that were too large to copy.
        let leftOut: [String]
        let keys: [TwinRedis.Entry]
    }

    let begin: Settings?
    /// Copy this schema now, while it exists.
    let schema: Schema?
    /// A test has made this call. Which races does it have?
    let offer: SuiteOperation?
    let race: Snapshot?
    /// Only similar calls are left, so they may have the rest of the budget.
    let testsHaveEnded: Bool?
    /// The suite has ended, and these tests have passed.
    let finish: [String]?
}

struct SuiteReply: Sendable, Encodable {
    var races: [OperationChoice.Race]?
    /// Whether the time budget is used up, so that further calls need no snapshot.
    var isLate: Bool?
    /// A line of progress, or the report.
    var text: String?
    var page: String?
    var junit: String?
    /// The new content of the baseline file, if it is to be written.
    var baseline: String?
    var hasPassed: Bool?
    /// The report for programs.
    var summary: SuiteSummary?
}

/// Chooses, races and reports the operations of one run of `pytest --races`.
actor SuiteSession {
    private static let progressInterval: Duration = .seconds(10)

    private let settings: SuiteRequest.Settings
    private let servers: RaceServers
    private let database: TwinDatabase?
    private let known: KnownFindings
    private let replay: (numbers: String, plan: Interleaving)?
    private var choice: OperationChoice = .init()
    private var races: [SuiteReport.Race] = []
    private var haveTestsEnded: Bool = false
    private var spent: Duration = .zero
    private var nextProgress: Duration = .zero
    private var schemaFailures: [Int: RaceError] = [:]
    private var roles: [Int: String] = [:]
    private var loadedSchema: Int?

    init(_ settings: SuiteRequest.Settings, on servers: RaceServers) async throws {
        // The twins are emptied again and again, so even a server that is only for tests is not good enough.
        guard servers.areAllOwn else { throw RaceError("the races of a suite need servers that Holdfast has started") }
        guard settings.budget > 0, settings.budget <= 86_400 else {
            throw RaceError("--races-budget must be more than 0 seconds, and at most 86400")
        }
        replay = try settings.replay.map { text in
            let parts = text.split(separator: ":").map(String.init)
            guard parts.count == 2, parts[0].wholeMatch(of: /[0-9]+(\+[0-9]+)?/) != nil,
                let plan = Interleaving(name: parts[1]),
                [nil, .expiry, .crash].contains(plan.fault), !settings.accepts
            else {
                throw RaceError(
                    settings.isJob == true
                        ? "give --only as a finding tells it, such as a3b1-crash"
                        : "give --races-replay as a finding tells it, such as 1:a3b1, without --races-accept")
            }
            return (parts[0], plan)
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
        if request.testsHaveEnded == true { haveTestsEnded = true }
        if let operation = request.offer {
            return SuiteReply(races: choose(operation), isLate: timeLeft <= .zero)
        }
        if let snapshot = request.race { return try await race(snapshot, in: process) }
        guard let passedTests = request.finish else { return SuiteReply() }
        let report = SuiteReport(
            races, known: known, passedTests: Set(passedTests), accepts: settings.accepts,
            acceptsPartial: settings.acceptsPartial ?? false, seconds: spent.seconds)
        return SuiteReply(
            text: report.text, page: report.html, junit: report.junit,
            baseline: settings.accepts && report.hasPassed ? try report.baseline.text() : nil,
            hasPassed: report.hasPassed, summary: SuiteSummary(report))
    }

    private func file(ofSchema id: Int) -> String { "\(settings.directory)/schema-\(id).sql" }

    private func copy(_ schema: SuiteRequest.Schema) async throws {
        roles[schema.id] = schema.roles
        do {
            try await TwinDatabase.dumpSchema(at: schema.variables, to: file(ofSchema: schema.id))
        } catch let error as RaceError { schemaFailures[schema.id] = error }
    }

    private func choose(_ operation: SuiteOperation) -> [OperationChoice.Race] {
        let isKnown = known.findings.contains { $0.test == operation.test && $0.operation == operation.name }
        return choice.races(of: operation, isKnown: isKnown || replay != nil).filter { race in
            var operation = operation
            operation.earlier = race.earlier
            if let replay, replay.numbers != operation.numbers { return false }
            guard let doubt = operation.obstacle ?? (timeLeft <= .zero ? OperationSearch.lateDoubt : nil) else {
                return true
            }
            races.append(SuiteReport.Race(operation: operation, result: .init(doubt: doubt), isSimilar: race.isSimilar))
            return false
        }
    }

    private func race(_ snapshot: SuiteRequest.Snapshot, in process: RaceHost) async throws -> SuiteReply {
        let isSimilar = snapshot.isSimilar ?? false
        // A process keeps only a few similar calls for the end. The others leave half of the time to the coming tests.
        let allowance = timeLeft - (isSimilar && !haveTestsEnded ? .seconds(settings.budget / 2) : .zero)
        let began = servers.runtime.now
        var result = OperationSearch.Result()
        do {
            guard allowance > .zero else { throw RaceError(OperationSearch.lateDoubt) }
            let twin = TwinSubject(
                process, database: try await load(snapshot),
                redis: try await TwinRedis(snapshot.keys, servers.inspector))
            var search = OperationSearch(
                snapshot.operation, on: twin, servers, until: began.advanced(by: allowance),
                ignoring: settings.ignored ?? [])
            result = try await search.run(only: replay?.plan)
        } catch {
            try Task.checkCancellation()
            result.doubt = (error as? RaceError)?.description ?? "the copy of its data has failed: \(error)"
        }
        spent += began.duration(to: servers.runtime.now)
        races.append(SuiteReport.Race(operation: snapshot.operation, result: result, isSimilar: isSimilar))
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
            try await database.loadSchema(from: file(ofSchema: schema), roles: roles[schema] ?? "")
            loadedSchema = schema
        }
        try await database.loadRows(snapshot.rows, leftOut: snapshot.leftOut)
        return database
    }
}
