public import HoldfastRuntime

/// Why a call that writes was not made: it would have rested on a stale read. See ``SharedNames``.
public struct Conflict: Sendable, Hashable, CustomStringConvertible {
    /// New cases may be added; switch with a default.
    public enum Cause: String, Sendable, Hashable, CaseIterable {
        /// Somebody has written or locked the name since.
        case changed
        /// The read was repeated, and gave another result although the version is the same.
        case recheck
        /// The other side has refused the write as stale, as with HTTP status 412.
        case service
        /// The tool must read before it writes, and the run has not read the name.
        case unread
        /// The lock nodes do not know whether somebody has written, and no repetition of the read could tell.
        case unknown
    }

    public let cause: Cause
    /// The names to read again.
    public let names: [String]
    /// The tools or steps that read them, as far as the run has them.
    public let readers: [String]
    /// The run that wrote last, if that is known.
    public let writer: String?
    /// For each name, the sources of its stale reads; see ``NameRead/source``.
    var sources: [String: [String]] = [:]
    /// The ``readers`` with the arguments that a model must repeat.
    var calls: [String]
    /// The names that have changed, or the prefix of a list.
    var subjects: [String]
    /// The new results of stale reads, in words. Only the message of the call keeps them.
    var results: [String] = []
    /// For a person: how each stale strict read has changed, by its source.
    var changes: [String: String] = [:]
    /// Whether a model has asked for the call, and not code that would get an exception.
    package var isOfModel: Bool = false

    /// The sources of the stale reads under ``ReadSet/tagKey``.
    package var taggedSources: [String] { sources[ReadSet.tagKey] ?? [] }

    /// As much of a result as a question shows.
    static func shortened(_ text: String) -> String { text.count > 500 ? text.prefix(500) + "…" : text }

    /// - Parameter names: Those to show, if they are not those of `stale`.
    package init(
        _ cause: Cause, _ stale: [(name: String, read: NameRead?)], names: [String]? = nil, writer: String? = nil
    ) {
        let readers: Set<String> = Set(stale.compactMap { $0.read?.tool }).subtracting([""])
        self.init(cause, names: Set(names ?? stale.map(\.name)).sorted(), readers: readers.sorted(), writer: writer)
        calls = Set(stale.compactMap { $0.read?.call }).subtracting([""]).sorted()
        for case (let name, let read?) in stale { sources[name, default: []].append(read.source) }
    }

    package init(_ cause: Cause, names: [String], readers: [String], writer: String?) {
        (self.cause, self.names, self.readers, self.writer) = (cause, names, readers, writer)
        calls = readers
        subjects = names
    }

    /// The text for a model. It does not name the other run, which may belong to another customer.
    public var description: String {
        let them: String = subjects.count > 1 ? "them" : "it"
        let tools: String = calls.isEmpty ? "" : " with \(calls.joined(separator: " and "))"
        if cause == .unread {
            return "Not done: you have not read \(subject). Read \(them) first\(tools), then decide again."
        }
        if !results.isEmpty {
            let next: String = calls.isEmpty ? "Decide again." : "Read the rest again\(tools), then decide again."
            let verb: String = cause == .unknown ? "may have changed" : "changed"
            return (["Not done: the data \(verb) after you read it."] + results + [next]).joined(separator: "\n")
        }
        let fact: String = cause == .unknown ? "Holdfast cannot tell whether \(subject)" : subject
        return "Not done: \(fact) changed after you read \(them). Read \(them) again\(tools), then decide again."
    }

    /// The ``description`` for a model that may lack the tool of the stale read, because another agent has made it.
    /// - Parameter tools: The model's reading tools. Nil for code.
    func message(for tools: [String: AnyTool]?) -> String {
        guard let tools, results.isEmpty else { return description }
        // The reads that a child has from its parent name no tool.
        let isForeign =
            readers.isEmpty ? !sources.isEmpty && taggedSources.isEmpty : readers.contains { tools[$0] == nil }
        guard isForeign else { return description }
        let own = tools.values.filter { tool in names.contains(where: tool.rules.names.mayRead) }.map(\.name).min()
        let next =
            own.map { "Read it with \($0), then decide again." }
            ?? "You cannot read it again, so do not repeat the call, and report that it was not made."
        return "Not done: \(subject) \(cause == .unknown ? "may have" : "has") changed since it was read. \(next)"
    }

    /// The text for a person.
    public var summary: String {
        switch cause {
        case .changed: "\(subject) changed after the run's read\(writer.map { "; the run \($0) wrote last" } ?? "")"
        case .recheck: "a second read of \(subject) did not confirm the first"
        case .service: "the other side refused a stale write of \(subject)"
        case .unread: "the run has not read \(subject)"
        case .unknown: "it is not known whether \(subject) changed after the run's read"
        }
    }

    var subject: String { subjects.isEmpty ? "the data" : subjects.map(\.excerpt).joined(separator: ", ") }
}

/// Why a call that writes must wait. This is no attempt, and has no effect.
public struct Blockage: Sendable, Hashable {
    public let reason: String
    /// The run whose write of one of the names is still open. Nil if the call waits for something else.
    public let run: String?
    /// When the call is checked again at the latest.
    public let until: WallTime
    /// Whether an operator's switch holds the call.
    public var isHeld: Bool { obstacle == .hold }
    /// Nil if the call only waits for other calls.
    package var obstacle: Obstacle.Kind?

    package init(reason: String, run: String?, until: WallTime, obstacle: Obstacle.Kind? = nil) {
        self.obstacle = obstacle
        self.reason = reason
        self.run = run
        self.until = until
    }
}
