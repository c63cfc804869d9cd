import Dispatch
import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime

/// Celery's broker in RabbitMQ. What was sent is noted on the store of the runs, so that no queue stays behind.
struct RabbitBroker: Sendable {
    let address: RabbitAddress
    let store: RedisClient
    /// Whether workers send their results back through RabbitMQ (`rpc://`).
    let takesResults: Bool
    let runtime: any Runtime
    /// librabbitmq blocks, so not on a thread of Swift's pool.
    private let thread = DispatchQueue(label: "holdfast.celery.rabbitmq")

    init(_ address: RabbitAddress, store: RedisClient, takesResults: Bool, runtime: any Runtime) {
        (self.address, self.store, self.takesResults, self.runtime) = (address, store, takesResults, runtime)
    }

    /// Sends a task unless it was sent before, and tells what is known of it.
    func send(_ task: CeleryTask, now: WallTime) async throws(CeleryError) -> CeleryProgress {
        if let note = try await note(of: task.id) { return try await follow(task, note) }
        return try await visiting { visit throws(CeleryError) in
            try await block { () throws(CeleryError) in try visit.claim(task) }
            // Another process may have sent the task while this one waited for its turn.
            if let note = try await note(of: task.id) {
                try note.check(task)
                return progress(note)
            }
            try await checkUnsent(task)
            let found = try await block { () throws(CeleryError) in try visit.send(task, now: now) }
            await runtime.reach(CeleryPoint.sent)
            let (sent, body) = found.message ?? (now, task.body)
            let note = CeleryNote(sent: sent, digest: CeleryTask.digest(body), state: found.result)
            try note.check(task)
            try await keep(note, of: task, visit)
            return progress(note)
        }
    }

    /// Once the task's queue is gone, only its note and its mark tell that it was sent.
    private func checkUnsent(_ task: CeleryTask) async throws(CeleryError) {
        let isMarked: Bool?
        do { isMarked = try await task.witness?.isMarked() } catch {
            throw .unavailable("the lock nodes cannot tell whether the task was sent: \(error)")
        }
        if isMarked == true { throw .noResults("the store has forgotten the task") }
    }

    /// Looks for the result of a task that was sent.
    private func follow(_ task: CeleryTask, _ old: CeleryNote) async throws(CeleryError) -> CeleryProgress {
        try old.check(task)
        guard takesResults, old.state == nil else { return progress(old) }
        return try await visiting { visit throws(CeleryError) in
            var note = old
            note.state = try await block { () throws(CeleryError) in try visit.result(of: task.id) }
            // Another process may have noted the result meanwhile; only that may replace a note.
            if note.state != nil { try await keep(note, of: task, visit) }
            return progress(note)
        }
    }

    private func progress(_ note: CeleryNote) -> CeleryProgress {
        CeleryProgress(sent: note.sent, state: note.state.map { CeleryState(bytes: Array($0.utf8)) })
    }

    /// Notes what the queue of a task told. Then the queue goes, unless the result is still to come.
    private func keep(_ note: CeleryNote, of task: CeleryTask, _ visit: RabbitVisit) async throws(CeleryError) {
        let seconds = Int(CeleryNote.retention.seconds)
        do {
            try await store.send(
                RedisCommand(
                    "SET", CeleryNote.key(task.id, on: store), RedisArgument(note.text), "EX", RedisArgument(seconds)
                )
                .idempotent)
        } catch {
            throw .unavailable(error.description)
        }
        if !takesResults || note.state != nil {
            // If one of these fails, the broker deletes the queue later.
            do { try await task.witness?.mark() } catch { return }
            try? await block { () throws(CeleryError) in try visit.deleteQueue(of: task.id) }
        }
    }

    private func note(of id: String) async throws(CeleryError) -> CeleryNote? {
        let reply: RedisReply
        do {
            reply = try await store.send(RedisCommand("GET", CeleryNote.key(id, on: store)).idempotent)
        } catch {
            throw .unavailable(error.description)
        }
        guard let text = reply.text else { return nil }
        return try CeleryNote(text: text)
    }

    /// Runs `body` with a connection, and closes it.
    private func visiting<Value: Sendable>(
        _ body: (RabbitVisit) async throws(CeleryError) -> Value
    ) async throws(CeleryError) -> Value {
        let address = address
        let visit = try await block { () throws(CeleryError) in try RabbitVisit(address) }
        let result: Result<Value, CeleryError>
        do throws(CeleryError) { result = .success(try await body(visit)) } catch { result = .failure(error) }
        try? await block { () throws(CeleryError) in visit.close() }
        return try result.get()
    }

    private func block<Value: Sendable>(
        _ body: @escaping @Sendable () throws(CeleryError) -> Value
    ) async throws(CeleryError) -> Value {
        let result: Result<Value, CeleryError> = await withCheckedContinuation { continuation in
            thread.async {
                let result: Result<Value, CeleryError>
                do throws(CeleryError) { result = .success(try body()) } catch { result = .failure(error) }
                continuation.resume(returning: result)
            }
        }
        return try result.get()
    }
}
