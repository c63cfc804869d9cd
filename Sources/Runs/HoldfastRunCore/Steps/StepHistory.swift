public import HoldfastRuntime

/// A fact that a workflow's code relies on, and that belongs to no step.
public enum RunMark: Sendable, Hashable {
    /// The code has a time limit that ends then. It is recorded when the run begins to wait without a worker.
    case timerSet(String, due: WallTime)
    case timerFired(String)
    /// The run takes the new branch of a change of its code.
    case patched(String)
}

/// The order in which a workflow's code got its results and cancelled its steps. It follows from the journal.
package struct StepHistory: Sendable, Hashable {
    package enum Entry: Sendable, Hashable {
        /// The code gets these results together.
        case ended([CallPlace])
        case withdrawn(CallPlace)
        case timer(String)

        var places: [CallPlace] {
            switch self {
            case .ended(let places): places
            case .withdrawn(let place): [place]
            case .timer: []
            }
        }
    }

    package private(set) var entries: [Entry] = []
    package private(set) var patches: Set<String> = []
    package internal(set) var answers = CallbackAnswers()
    /// See ``EmitLedger/Progress/revisions``.
    private(set) var revisions: [Int] = []
    /// The ends of the time limits that were set and have not fired.
    package private(set) var timers: [String: WallTime] = [:]
    /// The steps of the last position that end together, and how many of them are open, by their first index.
    private var groups: [Int: Group] = [:]
    /// The number of entries that the code had seen when it last asked for steps, and the number that existed then.
    private var seen: Int = 0
    private var existing: Int = 0

    private struct Group: Hashable {
        let indexes: Range<Int>
        var open: Int
    }

    /// - Parameter known: The entries that the code had seen. Nil if the steps begin a position.
    mutating func asked(_ calls: [ToolCall], from first: Int, seen known: Int?) {
        if known == nil { groups = [:] }
        (seen, existing) = (known ?? entries.count, entries.count)
        guard calls.count > 1, calls.first?.isIndependent == false else { return }
        groups[first] = Group(indexes: first..<first + calls.count, open: calls.count)
    }

    mutating func ended(_ call: CallTable.Call, at place: CallPlace) {
        if call.details.wasCancelled { entries.append(.withdrawn(place)) }
        groups[call.batch]?.open -= 1
        guard let group = groups[call.batch] else { return entries.append(.ended([place])) }
        if group.open == 0 { entries.append(.ended(group.indexes.map { CallPlace(step: place.step, index: $0) })) }
    }

    mutating func withdrew(_ place: CallPlace) { entries.append(.withdrawn(place)) }

    mutating func apply(_ mark: RunMark) {
        switch mark {
        case .timerSet(let name, let due): timers[name] = due
        case .timerFired(let name):
            timers[name] = nil
            entries.append(.timer(name))
        case .patched(let name):
            if let answer = CallbackAnswer(patch: name) { answers.add(answer) } else { patches.insert(name) }
        }
    }

    /// The steps whose failures and cancellations stay, because later steps rest on them.
    var spared: Set<CallPlace> {
        var spared: Set<CallPlace> = []
        for (number, entry) in entries.enumerated() {
            switch entry {
            case .ended(let places) where number < seen: spared.formUnion(places)
            case .withdrawn(let place) where number < existing: spared.insert(place)
            default: break
            }
        }
        return spared
    }

    /// Continues a run that has ended or is parked, after its table has taken failures and cancellations back.
    mutating func reopen(_ table: CallTable) {
        let before: [Entry] = entries
        entries = entries.enumerated().filter { number, entry in
            switch entry {
            case .ended(let places): places.allSatisfy { table[$0].outcome != nil }
            case .withdrawn, .timer: number < existing
            }
        }.map(\.element)
        revisions.append(zip(before, entries).prefix { $0 == $1 }.count)
        (timers, existing) = ([:], min(existing, entries.count))
        groups = groups.mapValues { Group(indexes: $0.indexes, open: $0.indexes.count { table[$0].outcome == nil }) }
    }

    /// Forgets all that the code has seen from the first of these steps on. The entries before it keep their numbers,
    /// because the code names its time limits after them.
    mutating func setAside(_ steps: Set<CallPlace>, lastPosition: Int) {
        let cut = entries.firstIndex { $0.places.contains(where: steps.contains) } ?? entries.count
        // A step that the code has cancelled before may have ended later.
        let lateEnds = entries[cut...].filter { entry in
            if case .ended(let places) = entry { !places.contains(where: steps.contains) } else { false }
        }
        entries = Array(entries[..<cut]) + lateEnds
        revisions.append(cut)
        timers = [:]
        seen = min(seen, cut)
        existing = min(existing, cut)
        groups = groups.filter { !steps.contains(CallPlace(step: lastPosition, index: $0.key)) }
    }

    /// The history of a copy of the run's first positions.
    package func prefix(positions: Int) -> StepHistory {
        let last: Int? = entries.lastIndex { entry in
            if case .ended(let places) = entry { places[0].step <= positions } else { false }
        }
        var copy = StepHistory(copying: Array(entries.prefix(last.map { $0 + 1 } ?? 0)), patches: patches)
        copy.answers = answers.prefix(positions: positions)
        return copy
    }
}

extension CallTable.Call {
    /// The ended step as a fork keeps it. Only one run may undo a step; see ``Takeover``.
    package var copy: Self {
        var wanted: ToolCall = wanted
        wanted.isUndoable = false
        var copy = Self(wanted: wanted, stage: stage, details: details, setAside: setAside)
        copy.conflict = refusal.map { .found($0) } ?? .none
        copy.approval.edited = approval.edited
        return copy
    }
}

extension StepHistory {
    private init(copying copied: [Entry], patches: Set<String>) {
        (entries, self.patches) = (copied, patches)
        let isLast: (Entry) -> Bool = { if case .ended = $0 { true } else { false } }
        // Resuming the copy repeats its last step if that has failed.
        seen = copied.lastIndex(where: isLast) ?? 0
        existing = copied.count
    }

    /// That of a copy from an earlier release, in which the steps of a position ended together.
    init(positions: [[CallTable.Call]]) {
        let ends: [Entry] = positions.enumerated().filter { !$0.element.isEmpty }.map { step, calls in
            .ended(calls.indices.map { CallPlace(step: step + 1, index: $0) })
        }
        self.init(copying: ends, patches: [])
    }

    init(_ json: JSONValue) {
        let copied: [Entry] = (json["entries"]?.array ?? []).compactMap { entry in
            if let name = entry["timer"]?.string { return .timer(name) }
            if let place = entry["withdrawn"]?.string { return CallPlace(place).map(Entry.withdrawn) }
            let places: [CallPlace] = entry.texts("ended").compactMap { CallPlace($0) }
            return places.isEmpty ? nil : .ended(places)
        }
        self.init(copying: copied, patches: Set(json.texts("patches")))
        answers = CallbackAnswers(stored: json["answers"])
    }

    var json: JSONValue {
        let list: [JSONValue] = entries.map { entry in
            switch entry {
            case .ended(let places): ["ended": .texts(places.map(\.description))]
            case .withdrawn(let place): ["withdrawn": .string(place.description)]
            case .timer(let name): ["timer": .string(name)]
            }
        }
        var members: [String: JSONValue] = ["entries": .array(list), "patches": .texts(patches.sorted())]
        members["answers"] = answers.json
        return .object(members)
    }
}
