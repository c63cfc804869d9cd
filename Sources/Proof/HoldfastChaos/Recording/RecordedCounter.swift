import HoldfastHistory

/// A counter in a register, under any library's lock. It writes each operation into the history.
struct RecordedCounter {
    let name: String
    /// Nil for a library that issues none.
    let token: Int64?
    let history: HistoryWriter
    /// Reads the register. With a token, it also raises the fence.
    let load: () async throws -> Int64?
    let store: (Int64) async throws -> Void
    /// The reason if an operation has certainly not happened, and nil if that is unknown.
    let refusal: (any Error) -> String?

    func read() async throws -> Int64? {
        let f = token == nil ? HistoryFunction.read : HistoryFunction.raise
        let operation = history.begin(f, [.text(name), .null], token: token)
        let value = try await recordingFailure(of: operation, load)
        history.end(operation, .ok, [.text(name), .optional(value)])
        return value
    }

    /// - Parameter reach: Called at the points where a fault may strike.
    func increment(reach: (String) async -> Void) async throws {
        let increment = history.begin(HistoryFunction.increment, [.text(name), .null], token: token)
        let next: Int64
        do { next = try await (read() ?? 0) + 1 } catch {
            // Nothing was written.
            history.end(increment, .fail, error: "\(error)")
            throw error
        }
        await reach(Points.raised)
        let write = history.begin(HistoryFunction.write, [.text(name), .number(next)], token: token)
        do { try await recordingFailure(of: write) { try await store(next) } } catch {
            history.end(increment, refusal(error) == nil ? .info : .fail, error: "\(error)")
            throw error
        }
        history.end(write, .ok)
        history.end(increment, .ok, [.text(name), .number(next)])
        await reach(Points.written)
    }

    private func recordingFailure<Value>(
        of operation: HistoryWriter.Operation, _ body: () async throws -> Value
    ) async throws -> Value {
        do { return try await body() } catch {
            history.end(operation, refusal(error) == nil ? .info : .fail, error: refusal(error) ?? "\(error)")
            throw error
        }
    }
}
