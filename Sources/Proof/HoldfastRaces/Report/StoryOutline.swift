/// Chooses the commands that a long story shows: those in which the callers conflict.
struct StoryOutline {
    /// A story of so many lines is folded no further.
    private static let shortStory: Int = 20

    private let run: RunRecord

    init(_ run: RunRecord) { self.run = run }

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
        return decisive.isEmpty ? wide : passages(showing: decisive)
    }

    private static func wasHindered(_ event: RunEvent) -> Bool { event.wasBlocked || event.answer?.errorCode != nil }

    private func passages(showing data: Set<Datum>) -> [[RunEvent]] {
        var passages: [[RunEvent]] = []
        var isFolding = false
        // The reads that were shown since the last write or switch.
        var reads: Set<String> = []
        for event in run.events {
            let goesOn = passages.last?.last?.caller == event.caller
            if !goesOn || !data.isDisjoint(with: event.written) { reads = [] }
            var isShown = true
            if let command = event.command, !Self.wasHindered(event), !event.data.isEmpty {
                isShown = !data.isDisjoint(with: event.data) && reads.insert(command.signature).inserted
            }
            if !isShown, isFolding, goesOn {
                passages[passages.count - 1].append(event)
            } else {
                passages.append([event])
            }
            isFolding = !isShown
        }
        return passages
    }
}
