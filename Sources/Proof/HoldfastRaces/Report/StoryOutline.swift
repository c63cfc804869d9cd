/// Chooses the commands that a long story shows: those in which the callers conflict.
struct StoryOutline {
    /// A story of so many lines is folded no further.
    private static let shortStory: Int = 20

    private let run: RunRecord
    private let subjects: Set<String>?

    init(_ run: RunRecord, about subjects: Set<String>?) {
        self.run = run
        self.subjects = subjects
    }

    /// The events in order. Several in one passage are commands of one caller that are told by their number only.
    var passages: [[RunEvent]] {
        guard run.events.count > Self.shortStory else { return run.events.map { [$0] } }
        let refused = run.events.filter(Self.wasHindered).flatMap(\.data)
        let expired = run.events.flatMap { $0.expired ?? [] }.map(Datum.key)
        let conflicts = run.conflicts.union(refused).union(expired)
        let observed = run.observation.data.intersection(run.events.flatMap(\.written))
        let wide = passages(showing: run.fault == nil ? conflicts : conflicts.union(observed))
        guard wide.count > Self.shortStory else { return wide }
        // Both callers may also append to logs and indexes, which neither reads before it decides.
        let read = run.events.filter { $0.written.isEmpty }.flatMap(\.data)
        let locks = run.ledger.released(by: .a).union(run.ledger.released(by: .b)).map(Datum.key)
        let decisive = conflicts.intersection(read + locks + expired).union(observed)
        let narrow = decisive.isEmpty ? wide : passages(showing: decisive)
        guard let subjects, narrow.count > Self.shortStory else { return narrow }
        let damaged = decisive.filter { subjects.contains($0.title) }
        return essence(of: damaged.isEmpty ? decisive.isEmpty ? conflicts : decisive : damaged)
    }

    /// In each turn of a caller: its first write to each of the data, and its last read of it before that.
    private func essence(of data: Set<Datum>) -> [[RunEvent]] {
        var shown: Set<Int> = []
        var reads: [Datum: Int] = [:]
        var written: Set<Datum> = []
        var effects: Set<String> = []
        for (place, event) in run.events.enumerated() {
            if place > 0, run.events[place - 1].caller != event.caller {
                shown.formUnion(reads.values)
                reads = [:]
                written = []
                effects = []
            }
            guard let command = event.command, !Self.wasHindered(event) else {
                shown.insert(place)
                continue
            }
            if command.effect != nil, effects.insert(command.verb).inserted { shown.insert(place) }
            for datum in data.intersection(event.data).subtracting(written) {
                if event.written.contains(datum) {
                    written.insert(datum)
                    shown.insert(place)
                } else {
                    reads[datum] = place
                }
            }
        }
        shown.formUnion(reads.values)
        return passages(showing: shown)
    }

    private static func wasHindered(_ event: RunEvent) -> Bool { event.wasBlocked || event.answer?.errorCode != nil }

    private func passages(showing data: Set<Datum>) -> [[RunEvent]] {
        var shown: Set<Int> = []
        // The reads that were shown since the last write or switch.
        var reads: Set<String> = []
        for (place, event) in run.events.enumerated() {
            let goesOn = place > 0 && run.events[place - 1].caller == event.caller
            if !goesOn || !data.isDisjoint(with: event.written) { reads = [] }
            if let command = event.command, !Self.wasHindered(event), !event.data.isEmpty {
                guard !data.isDisjoint(with: event.data), reads.insert(command.signature).inserted else { continue }
            }
            shown.insert(place)
        }
        return passages(showing: shown)
    }

    private func passages(showing places: Set<Int>) -> [[RunEvent]] {
        var passages: [[RunEvent]] = []
        for (place, event) in run.events.enumerated() {
            if places.isDisjoint(with: [place - 1, place]), passages.last?.last?.caller == event.caller {
                passages[passages.count - 1].append(event)
            } else {
                passages.append([event])
            }
        }
        return passages
    }
}
