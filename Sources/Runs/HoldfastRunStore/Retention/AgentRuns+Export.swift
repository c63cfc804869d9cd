import HoldfastCrypto
import HoldfastRedis
import HoldfastRuntime

/// All that the store has of a run, apart from its secrets.
package struct ExportedRun: Sendable {
    package let run: ListedRun
    package let entries: [RunEntry]
    /// The bytes of its attachments, by the ids that the journal names.
    package let attachments: [String: [UInt8]]
    /// The entries of the checkpoints that no later run has used, by their thread.
    package let checkpoints: [String: [String: String]]
}

extension AgentRuns {
    /// - Returns: nil if the run is gone, or has changed since it was listed.
    package func export(_ listed: ListedRun) async throws(RunError) -> ExportedRun? {
        let id: String = listed.info.id
        let store: RunStore = try await store.holding(id)
        let entries: [RunEntry] = try await store.entries(of: id)
        let files: [RedisReply] = try await store.files(of: id)
        let checkpoints: [String: [String: String]] = try await store.exportCheckpoints(of: id)
        guard let record = try await store.record(of: id), record.updated == listed.info.updated,
            record.entries == entries.last?.number
        else { return nil }
        var attachments: [String: [UInt8]] = [:]
        for index in stride(from: 0, to: files.count - 1, by: 2) {
            let field: String = files[index].text ?? ""
            if field.hasPrefix(RunStore.wholeEntryField) { continue }
            attachments[field] = try store.cipher.open(files[index + 1].bytes ?? [], for: .file(of: id), as: .binary)
        }
        return ExportedRun(
            run: listed, entries: try await store.completed(entries, of: id), attachments: attachments,
            checkpoints: checkpoints)
    }

    /// Deletes an ended run like ``delete(_:)``, unless it has changed since it was listed.
    /// - Returns: whether this call or another one has deleted it.
    package func delete(unchanged listed: ListedRun) async throws(RunError) -> Bool {
        let info: RunInfo = listed.info
        let store: RunStore = try await store.holding(info.id)
        guard let record = try await store.record(of: info.id) else { return true }
        guard record.status.isOver, record.updated == info.updated else { return false }
        if let thread = record.thread { try await store.forget(info.id, in: thread) }
        let reply: RedisReply = try await store.remove(info.id, ifUnchangedSince: info.updated)
        _ = try? await store.listed([info.id])
        guard reply.text == "ok" || reply.text == "none" else { return false }
        if reply.text == "ok" { Audit.record(.delete, run: info.id) }
        try await releaseCheckpoints(ofDeleted: record, in: store)
        try await store.settleTombstones()
        return true
    }
}
