import HoldfastAgents
import HoldfastCrypto
import HoldfastRedis
import HoldfastRuntime

/// A connection inside a transaction, as Holdfast's own statements use it.
struct Link: Sendable {
    let connection: any SQLConnection
    let step: ToolContext?
    let outbox: OutboxWatch
    /// From then on, a lock timeout may be the one that Holdfast has set, and not the user's.
    var ownTimeout: Instant?

    var runs: AgentRuns { outbox.runs }

    /// Returns the first column of the first row.
    @discardableResult
    func run(_ statement: SQL) async throws -> String? {
        try await connection.query(statement).first?.columns.first?.text
    }

    /// Calls a function of holdfast.sql that returns JSON or nothing.
    @discardableResult
    func ask(_ call: SQL) async throws -> JSONValue { try await json("SELECT CAST(holdfast.\(call) AS text)") }

    func json(_ statement: SQL) async throws -> JSONValue {
        guard let text = try await run(statement), !text.isEmpty else { return .null }
        return try JSONValue(text: text)
    }

    func transaction() -> Transaction { Transaction(connection, step: step, outbox: outbox) }

    /// Calls the function of a step. Its error is a result, from which its caller learns something.
    /// - Throws: An error that says nothing about the call, even if the function has caught or wrapped it.
    func call<Value>(
        _ function: (Transaction) async throws -> Value
    ) async throws -> (result: Result<Value, any Error>, findings: Transaction.Findings) {
        let (result, findings): (Result<Value, any Error>, Transaction.Findings) = await transaction().call(function)
        try Task.checkCancellation()
        if let error = findings.errors.first(where: isPassing) { throw error }
        guard case .failure(let error) = result else { return (result, findings) }
        if (error as? ToolError)?.cause == .outage { throw error }
        // Code that catches this error has expected it. A model may have made up a column that never comes.
        if (error as? SQLError)?.meaning == .misfit, step?.resultType != nil { throw error }
        return (result, findings)
    }

    private func isPassing(_ error: SQLError) -> Bool {
        if error.isLockTimeout, let ownTimeout { return runs.client.runtime.now >= ownTimeout }
        return error.meaning == .race || error.meaning == .outage
    }
}

extension JSONValue {
    /// Has the length of Python's digests.
    var digest: String { String(SHA256.hex(of: bytes).prefix(20)) }
}
