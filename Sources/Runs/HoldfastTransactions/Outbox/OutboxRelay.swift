import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import Logging

extension Database {
    /// Sends the starts and events that transactions of Swift and Python have committed, until the task is cancelled.
    /// Run it beside your worker. Any number of processes may do so; one at a time sends, so the rows keep their order.
    ///
    /// It outlasts outages of both servers, and logs them.
    public func relay() async { await OutboxRelay(connections).run() }
}

/// Sends the committed rows of an outbox. Each has an id or a key, so sending one again after a crash does no harm.
struct OutboxRelay {
    static let batch: Int = 100
    private static let idlePause: Duration = .milliseconds(200)
    private static let troublePause: Duration = .seconds(2)
    private static let reportInterval: Duration = .seconds(5)
    private static let expiryInterval: Duration = .seconds(3600)
    /// If a caller dies before its cancellation, the run begins so much later.
    private static let hold: Duration = .seconds(60)

    /// Whether this task sends a row, and so has the lock of an outbox.
    @TaskLocal static var isSending: Bool = false

    private let connections: Connections
    private let held: String?
    private let logger = Logger(label: "holdfast.outbox")

    private var runs: AgentRuns { connections.runs }
    private var runtime: any Runtime { runs.client.runtime }

    /// - Parameter held: A run that the caller is about to cancel, and that no worker must begin until then.
    init(_ connections: Connections, holding held: String? = nil) {
        self.connections = connections
        self.held = held
    }

    func run() async {
        var nextReport: Instant = runtime.now
        var nextExpiry: Instant = runtime.now
        while !Task.isCancelled {
            do {
                let isIdle: Bool = try await sendBatch() < Self.batch
                if runtime.now >= nextReport {
                    nextReport = runtime.now.advanced(by: Self.reportInterval)
                    try await report()
                }
                if runtime.now >= nextExpiry {
                    nextExpiry = runtime.now.advanced(by: Self.expiryInterval)
                    try await transaction(SentRows.expire)
                }
                if isIdle { try await runtime.sleep(for: Self.idlePause) }
            } catch {
                if !Task.isCancelled { logger.warning("the relay of an outbox has failed, and tries again: \(error)") }
                try? await runtime.sleep(for: Self.troublePause)
            }
        }
    }

    /// - Returns: the number of rows that it has dealt with.
    @discardableResult
    func sendBatch() async throws -> Int {
        try await transaction { link in
            guard let sent = try await SentRows(link) else { return 0 }
            let lost: [(mark: Int64, row: SentRows.Row?)] = try await sent.lost()
            guard let last = lost.last else { return try await sendWaiting(link, sent) }
            logger.warning("the store has lost \(lost.count) starts and events of the outbox, which are sent again")
            for (_, row) in lost {
                guard let row else {
                    logger.error("a lost row of the outbox is not sent again, because its encryption key is missing")
                    continue
                }
                _ = try await send(row)
            }
            try await sent.advance(to: last.mark)
            return lost.count
        }
    }

    /// Tells the doctor and the metrics about the outbox, and deletes the rows of erased runs.
    func report() async throws {
        let state: JSONValue = try await transaction { try await $0.ask("outbox_state()") }
        let report = OutboxReport(state, at: runtime.wallTime, isOfRelay: true)
        if report.isBehind(at: report.time) {
            logger.warning("the outbox \(report.name) is \(Int(report.lag(at: report.time))) s behind")
        }
        try await runs.record(report)
        var erased: [String: Double] = try await runs.erasures(for: report.name, after: [])
        while !erased.isEmpty {
            try await transaction { try await SentRows.erase(erased, $0) }
            erased = try await runs.erasures(for: report.name, after: Array(erased.keys))
        }
    }

    private func sendWaiting(_ link: Link, _ sent: SentRows) async throws -> Int {
        var outcomes: [String: JSONValue] = [:]
        var kept: [SentRows.Row] = []
        for waiting in try await link.ask("take_outbox(\(Self.batch))").array ?? [] {
            let row = SentRows.Row(
                request: OutboxRequest(operation: waiting[1]?.string ?? "", text: waiting[2]?.string ?? ""),
                created: runtime.wallTime.seconds - (try waiting[3]?.decoded(as: Double.self) ?? 0))
            let refusal: String? = try await send(row)
            outcomes[waiting[0]?.text ?? ""] = refusal.map(JSONValue.string) ?? .null
            if refusal == nil { kept.append(row) }
        }
        if !kept.isEmpty { try await sent.keep(kept) }
        if !outcomes.isEmpty { try await link.ask("settle_outbox(\(JSONValue.object(outcomes)))") }
        return outcomes.count
    }

    /// Returns the reason if the store will never take the request. Such a row must not hold up the others.
    private func send(_ row: SentRows.Row) async throws -> String? {
        let age = Duration.seconds(max(0, runtime.wallTime.seconds - row.created))
        let hold: Duration? = held != nil && row.request.run == held ? Self.hold : nil
        let outcome: String? = try await Self.$isSending.withValue(true) {
            try await row.request.send(to: runs, age: age, hold: hold)
        }
        guard let refusal = outcome else { return nil }
        logger.error("the store has refused \(row.request.operation) of \(row.request.run) from the outbox: \(refusal)")
        return refusal.replacing("\0", with: "")
    }

    private func transaction<Value: Sendable>(_ body: (Link) async throws -> Value) async throws -> Value {
        try await connections.open(.writing(.readCommitted), body)
    }
}
