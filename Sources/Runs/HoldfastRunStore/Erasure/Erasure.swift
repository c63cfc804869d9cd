/// A conversation or a customer, whose data can be erased.
public enum RunOwner: Sendable, Hashable {
    case thread(String)
    /// The runs with this value in their context.
    case context(name: String, value: String)

    /// The owners of a call's run.
    package static func all(of call: ToolContext) -> [RunOwner] {
        [call.thread, call.inheritedThread].compactMap { $0.map(RunOwner.thread) }
            + call.values.values.map { .context(name: $0.key, value: $0.value) }
    }

    /// A digest, under which other stores record what belongs to the owner.
    package var key: String {
        switch self {
        case .thread(let name): RunNames.digest("thread:\(name)")
        case .context(let name, let value): RunNames.digest("context:\(name)=\(value)")
        }
    }

    package var auditFields: [String: String] {
        switch self {
        case .thread(let name): ["thread": name]
        case .context(let name, let value): ["context": "\(name)=\(value)"]
        }
    }

    package var filter: RunFilter {
        var filter: RunFilter = RunFilter()
        switch self {
        case .thread(let name): filter.thread = name
        case .context(let name, let value): filter.context = [name: value]
        }
        return filter
    }

    /// Also finds the runs that have the value only from the run that has started them.
    package var filterWithStartedRuns: RunFilter {
        guard case .context(let name, let value) = self else { return filter }
        var filter = RunFilter()
        let term = EffectTerms.term(ofContext: name, value)
        filter.furtherTerms = [[term, "effect:\(term)"]]
        return filter
    }

    /// Whether a run that one of the owner's runs has started is the owner's too. It may name another owner.
    package func mayOwn(_ request: RunRequest) -> Bool {
        switch self {
        case .thread(let name): (request.thread ?? name) == name
        case .context(let name, let value): (request.context.values[name] ?? value) == value
        }
    }

    package func owns(_ request: RunRequest) -> Bool {
        switch self {
        case .thread(let name): request.thread == name
        case .context(let name, let value): request.context.values[name] == value
        }
    }
}

/// The result of erasing an owner's data.
public struct Erasure: Sendable, Hashable, Codable {
    public var runs: Int = 0
    public var threads: Int = 0
    public var jobs: Int = 0
    public var schedules: Int = 0
    public var facts: Int = 0
    /// The runs that were cancelled and have not ended in time. Erase again when they have.
    public var active: [String] = []
    /// The libraries in which workers have facts of an earlier release, and which are not on this machine.
    public var missingLibraries: [String] = []
    /// The runs that had not ended and were cancelled, each with the names of the steps that it had to undo.
    public var cancelled: [String: [String]] = [:]

    /// The servers of the store whose append-only files may still have the erased data, each with the reason.
    public var unrewritten: [String: String] = [:]

    /// The runs that were not erased, each with what it owes in words. Nil if there are none.
    package var kept: [String: [String]]?

    public init() {}

    /// Tells a person about ``kept``.
    package var complaint: String? {
        guard let kept, let (run, debts) = kept.min(by: { $0.key < $1.key }) else { return nil }
        let others = kept.count > 1 ? " (and \(kept.count - 1) more)" : ""
        return "not all is erased, because the run \(run)\(others) has unfinished work: "
            + "\(debts.joined(separator: "; ")). Finish, cancel or dismiss it and erase again, or force the erasure"
    }
}
