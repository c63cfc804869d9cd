/// The unfinished calls of which an attempt may have taken effect, computed from the events of a journal.
struct CallDoubts: Sendable {
    /// The attempts that have begun, and of which nothing more is recorded.
    private var begun: [CallPlace: Int] = [:]
    private var doubted: Set<CallPlace> = []

    func contains(_ place: CallPlace) -> Bool { begun[place] != nil || doubted.contains(place) }

    mutating func apply(_ event: RunEvent) {
        switch event {
        case .called(let place, let attempt):
            if begun.updateValue(attempt, forKey: place) != nil { doubted.insert(place) }
        case .deferred(let place, .until, let attempt):
            // A worker makes further attempts only after an unknown outcome.
            if begun.removeValue(forKey: place) != attempt { doubted.insert(place) }
        case .asked(let place, let question): if case .unknownOutcome = question.reason { doubted.insert(place) }
        case .ended(let place, _, _):
            begun[place] = nil
            doubted.remove(place)
        default: break
        }
    }
}
