public import HoldfastRuntime

/// A run that has ended, and whose work nobody has finished or dismissed yet.
public struct UnfinishedRun: Sendable, Hashable, Codable {
    public let id: String
    /// The name of its agent or workflow.
    public let agent: String
    public let ended: WallTime
    public internal(set) var work: [UnfinishedWork]
    /// False if the run has expired or was deleted. Then only the kinds of its work are known.
    public private(set) var exists = false

    /// The places of ``work`` in the run's ``RunEnd/unfinished``.
    private let indexes: [Int]
    let created: Int64

    /// - Parameter note: See ``UnfinishedScripts``.
    init?(_ id: String, note: String?) {
        guard let json = note.flatMap({ try? JSONValue(text: $0) }), let items = json["work"]?.array else { return nil }
        func number(_ name: String) -> Int64 { json[name]?.string.flatMap { Int64($0) } ?? 0 }
        self.id = id
        agent = json["agent"]?.string ?? ""
        ended = WallTime(microseconds: number("ended") * 1000)
        created = number("created")
        work = items.compactMap(UnfinishedWork.init(stored:))
        if work.isEmpty { work = [UnfinishedWork(.unknownOutcome, reason: "a later release has listed it")] }
        indexes = items.compactMap { $0["index"]?.integer.map { Int($0) } }
    }

    /// Takes the tools, the arguments and the reasons from the end of the run.
    mutating func describe(by end: RunEnd) {
        exists = true
        guard indexes.allSatisfy(end.unfinished.indices.contains) else { return }
        work = indexes.map { end.unfinished[$0] }
    }

    package var json: JSONValue {
        [
            "id": .string(id), "name": .string(agent), "ended": .number(ended.seconds), "exists": .bool(exists),
            "work": .array(work.map(\.json)),
        ]
    }
}
