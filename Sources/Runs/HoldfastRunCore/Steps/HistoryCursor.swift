/// How far a workflow's code has come in its run's ``StepHistory``.
struct HistoryCursor: Sendable {
    enum Entry: Sendable {
        case results([(place: CallPlace, call: CallTable.Call)])
        case withdrawal(CallPlace, name: String)
        case timer(String)
    }

    /// The entries that the code has not reached.
    var backlog: ArraySlice<Entry> = []
    /// The ``CodeTurn/serial`` of the last reply after which the code has come to rest. Nil if it does not tell.
    var seen: Int?
    /// The number of entries that have been read from the history.
    private(set) var known: Int
    /// For each number of replies, how many entries the code knows after them.
    private var turns: [Int]

    /// - Parameter start: The number of entries that the code knows before its first reply.
    init(at start: Int) {
        known = start
        turns = [start]
    }

    var reached: Int { known - backlog.count }
    var hasSeenAllReplies: Bool { seen.map { $0 >= turns.count - 1 } ?? true }
    /// The number of entries that the code knew when it last came to rest.
    var seenEntries: Int { turns[min(max(0, seen ?? .max), turns.count - 1)] }
    /// The number of entries that the code will know after all replies so far.
    var sentEntries: Int { turns[turns.count - 1] }

    mutating func read(_ state: StepState) {
        for entry in state.history.entries[known...] {
            switch entry {
            case .ended(let places): backlog.append(.results(places.map { ($0, state.calls[$0]) }))
            case .withdrawn(let place): backlog.append(.withdrawal(place, name: state.calls[place].wanted.tool))
            case .timer(let name): backlog.append(.timer(name))
            }
        }
        known = state.history.entries.count
    }

    mutating func skip(positions: Int) {
        backlog = backlog.drop { if case .results(let ended) = $0 { ended[0].place.step <= positions } else { false } }
        turns = [reached]
    }

    /// - Parameter isRecorded: Whether the reply is for the entry that has just left the backlog.
    mutating func nextTurn(isRecorded: Bool) -> CodeTurn {
        assert(reached >= sentEntries, "the code gets the history in its order")
        turns.append(isRecorded ? reached : sentEntries)
        return CodeTurn(serial: turns.count - 1, entry: isRecorded ? reached : nil)
    }
}
