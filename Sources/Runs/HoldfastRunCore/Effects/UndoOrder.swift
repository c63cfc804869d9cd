/// One effect of an ``UndoPlan``, as the run that carries out the plan has it.
///
/// That run starts one further run for each effect. Such a run has the context of the effect, and goes to the workers
/// that have the tool. It begins with the reads that the effect has left, so the usual check refuses its step if the
/// data has changed.
package struct UndoOrder: Sendable, Hashable, Codable {
    /// The name of the runs that carry out plans. Every worker knows it.
    package static let runName: String = "holdfast.undo"
    /// The ids of both kinds of runs begin with this. Users' ids may do so too.
    package static let idPrefix: String = "undo-"

    package let effect: String
    package let tool: String
    package let skipped: String?
    /// For a name that the next effect has written too: the run that undoes that one. It leaves the name as this effect
    /// has left it, but with another version.
    package var restoredBy: [String: String] = [:]
    /// The started runs that must end first. Nil in a plan of release 0.5.0, which has one step for each effect.
    package var cancels: [String]?
    /// The effects of started runs that the plan undoes before this one.
    package var parts: [String]?
    /// Set in the plan of a workflow, which leaves the earlier effects alone if this one stays.
    package var stopsPlan: Bool?
}

extension RecordedEffect {
    /// The request of its ``undoRun``. Nil if its tool has no undo.
    /// - Parameter restored: The versions that stand for its own; see ``UndoOrder/restoredBy``.
    package func undoRequest(restored: [String: NameRead]) -> RunRequest? {
        guard let name = note.undo else { return nil }
        let input: JSONValue = [
            "agent": .string(agent), "tool": .string(name), "arguments": arguments, "result": result ?? .null,
            "names": .texts(writtenVersions.keys.sorted()),
        ]
        var undo = RunRequest(agent: "\(UndoOrder.runName)/\(name)", input: input.text, settings: request.settings)
        undo.context = RunContext(request.context.values)
        undo.undoes = id
        undo.isInternal = true
        guard !note.isCommutative else { return undo }
        var reads: [String: [NameRead]] = writtenVersions.merging(restored) { $1 }.mapValues { [$0] }
        for (tagged, tag) in observation?.writtenTags ?? [:] {
            var read = NameRead(by: "")
            read.source = NameRead.source(of: tagged, .null)
            read.report([tagged: tag])
            reads[ReadSet.tagKey, default: []].append(read)
        }
        undo.reads = ReadSet(reads)
        return undo
    }
}
