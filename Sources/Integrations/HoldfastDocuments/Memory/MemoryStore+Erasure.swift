import HoldfastJobs
import Foundation
public import HoldfastAgents
import HoldfastRedis

extension MemoryStore {
    /// Deletes the facts that runs of an owner have written. A file is rewritten, so that their text is gone.
    ///
    /// - Parameter namespaces: All facts of these are deleted too, whoever wrote them.
    /// - Returns: the number of deleted facts.
    public func erase(_ owner: RunOwner, namespaces: [String] = []) async throws(DocumentError) -> Int {
        try await storage.erase(owner, namespaces: namespaces).count
    }
}

extension AgentRuns {
    /// Erases an owner's runs like `AgentRuns.erase(_:patience:by:)`, and then the facts that they
    /// have written: in the store, and in the files of libraries.
    ///
    /// - Parameters:
    ///   - libraries: The directories to look in, beside those that workers of agent files have used.
    ///   - namespaces: All facts of these are deleted too, whoever wrote them.
    public func erase(
        _ owner: RunOwner, libraries: [String], namespaces: [String] = [], patience: Duration = .seconds(30),
        by: String = ""
    ) async throws -> Erasure {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordWait("run.erase", [:], content: owner.filter.compared) { _ in
                try await erase(owner, libraries: libraries, namespaces: namespaces, patience: patience, by: by)
            }
        }
        let erasure = try await erase(
            owner, libraries: libraries, namespaces: namespaces, force: false, patience: patience, by: by)
        if let complaint = erasure.complaint { throw RunError.wrongState(complaint) }
        return erasure
    }

    /// - Parameter force: Whether to erase the runs with unfinished work too.
    package func erase(
        _ owner: RunOwner, libraries: [String], namespaces: [String], force: Bool, patience: Duration, by: String
    ) async throws -> Erasure {
        var erasure = try await erase(owner, force: force, patience: patience, by: by)
        guard erasure.active.isEmpty else { return erasure }
        let recorded: [String] = try await recordedLibraries()
        var facts: Set<FactID> = []
        // The files come first, so that no worker copies a fact from them after the store was cleared.
        for directory in Set(recorded + libraries.map { URL(filePath: $0).standardizedFileURL.path }).sorted() {
            if FactFile.exists(in: directory) {
                let file: FactFile = try await FactFile(in: directory, runtime: client.runtime)
                facts.formUnion(try await file.erase(owner, namespaces: namespaces))
            } else if recorded.contains(directory) {
                erasure.missingLibraries.append(directory)
            }
        }
        facts.formUnion(try await StoredFacts(client: client, keys: keys).erase(owner, namespaces: namespaces))
        erasure.facts = facts.count
        try await rewriteFiles(after: &erasure)
        return erasure
    }
}
