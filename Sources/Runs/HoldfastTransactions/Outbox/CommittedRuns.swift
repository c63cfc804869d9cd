import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import Logging

/// Relays a run whose transaction has committed, for a caller that needs it before a worker has come to its row.
final class CommittedRuns: RunOutbox {
    private static let timeout: Duration = .seconds(30)
    private static let busyPause: Duration = .milliseconds(20)

    private let connections: Connections
    private let logger = Logger(label: "holdfast.outbox")

    var runs: AgentRuns { connections.runs }

    init(_ connections: Connections) { self.connections = connections }

    func relay(upTo run: String, holds: Bool) async {
        // A relay would wait for its own lock, and a transaction must not open another one.
        guard !OutboxRelay.isSending, !Transaction.isInFunction else { return }
        do { try await sendRows(of: run, holds: holds) } catch {
            logger.warning("the run \(run) may wait in an outbox that could not be relayed: \(error)")
        }
    }

    /// The earlier rows of other runs go first, because the runs of one conversation must keep their order.
    private func sendRows(of run: String, holds: Bool) async throws {
        var rows = try await waitingRows(of: run)
        guard rows.contains(where: { $0.operation == "run.start" }) else { return }
        let runtime = runs.client.runtime
        let deadline = runtime.now.advanced(by: Self.timeout)
        let relay = OutboxRelay(connections, holding: holds ? run : nil)
        while !rows.isEmpty {
            guard runtime.now < deadline else { throw TransactionError(description: "it is behind too many rows") }
            // A batch is empty while another relay is at work.
            if try await relay.sendBatch() == 0 { try await runtime.sleep(for: Self.busyPause) }
            rows = try await waitingRows(of: run)
        }
    }

    private func waitingRows(of run: String) async throws -> [OutboxRequest] {
        // A cast to JSON would fail for all runs if one row were damaged, so the text only narrows the search. Python
        // and Swift escape other characters differently.
        let plain = run.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "_.:-".contains($0)) }
        let quoted = "\"" + String(plain)
        let rows: [SQLRow] = try await connections.open(.reading) { link in
            try await link.connection.query(
                "SELECT operation, request FROM holdfast.outbox WHERE error IS NULL AND strpos(request, \(quoted)) > 0")
        }
        let requests = rows.map { OutboxRequest(operation: $0.columns[0].text ?? "", text: $0.columns[1].text ?? "") }
        return requests.filter { $0.run == run }
    }
}
