/// Searches for a sequential order of the steps that respects real time and that the model accepts.
///
/// This is the search of Wing and Gong (*Testing and Verifying Concurrent Objects*, 1993) with Lowe's cache of visited
/// states (*Testing for linearizability*, 2017), in the form of Horn and Kroening (*Faster linearizability checking via
/// P-compositionality*, 2015). Complexity: linear if few steps run at the same time, and exponential in their number in
/// the worst case. Therefore the search has a budget.
package struct LinearizabilitySearch<Model: SequentialModel> {
    package enum Outcome: Sendable, Hashable {
        case linearizable
        /// No such order exists.
        case impossible
        /// The budget was used up.
        case undecided
    }

    /// The steps that were taken, and their result. Its size depends on how many steps overlap, not on their number.
    private struct Configuration: Hashable {
        /// The place of the latest call that was taken.
        var furthest: Int
        /// The places of earlier calls that were not taken.
        var skipped: [Int]
        var state: Model.State
    }

    /// A step that was taken, with what is needed to take it back.
    private struct Move {
        var place: Int
        var before: Configuration
        /// An unanswered step that can no longer happen was dropped. Dropping it later would give the same result.
        var isDrop: Bool
    }

    /// The calls and returns that are still to be passed, as a list from which a pair can be taken and put back.
    private struct Entries {
        /// The step, or its complement for its return.
        var steps: [Int] = []
        var previous: [Int] = []
        var next: [Int] = []
        /// By step: the place of its return; nil when none was seen.
        var returns: [Int?] = []

        static var head: Int { 0 }
        static var end: Int { -1 }

        init(_ steps: [TimedStep<Model.Step>]) {
            var moments: [(time: Int64, isReturn: Bool, step: Int)] = []
            for (index, step) in steps.enumerated() {
                moments.append((step.began, false, index))
                if let ended = step.ended { moments.append((ended, true, index)) }
            }
            // At the same moment a call comes first: they may have overlapped.
            moments.sort { ($0.time, $0.isReturn ? 1 : 0, $0.step) < ($1.time, $1.isReturn ? 1 : 0, $1.step) }
            self.steps = [0] + moments.map { $0.isReturn ? ~$0.step : $0.step }
            returns = Array(repeating: nil, count: steps.count)
            for (offset, moment) in moments.enumerated() where moment.isReturn { returns[moment.step] = offset + 1 }
            previous = self.steps.indices.map { $0 - 1 }
            next = self.steps.indices.map { $0 + 1 < self.steps.count ? $0 + 1 : Self.end }
        }

        func places(before limit: Int) -> [Int] {
            var places: [Int] = []
            var place = next[Self.head]
            while place != Self.end, place < limit {
                places.append(place)
                place = next[place]
            }
            return places
        }

        mutating func lift(_ place: Int) {
            unlink(place)
            if let end = returns[steps[place]] { unlink(end) }
        }

        mutating func unlift(_ place: Int) {
            if let end = returns[steps[place]] { link(end) }
            link(place)
        }

        private mutating func unlink(_ place: Int) {
            next[previous[place]] = next[place]
            if next[place] != Self.end { previous[next[place]] = previous[place] }
        }

        private mutating func link(_ place: Int) {
            next[previous[place]] = place
            if next[place] != Self.end { previous[next[place]] = place }
        }
    }

    private let model: Model

    package init(_ model: Model) { self.model = model }

    /// - Parameter budget: The number of steps of the model that the search may try. The search subtracts the steps
    ///   that it used.
    package func run(
        _ steps: [TimedStep<Model.Step>], from initial: Model.State, budget: inout Int
    ) -> Outcome {
        var required = steps.count { $0.ended != nil }
        if required == 0 { return .linearizable }
        var entries = Entries(steps)
        var current = Configuration(furthest: Entries.head, skipped: [], state: initial)
        var tried: Set<Configuration> = []
        var path: [Move] = []
        // Nil if nothing is left to try in the current configuration.
        var candidate: Int? = entries.next[Entries.head]
        while true {
            guard let place = candidate, entries.steps[place] >= 0 else {
                // A step has returned, and could not be placed anywhere before.
                guard let move = path.popLast() else { return .impossible }
                current = move.before
                if steps[entries.steps[move.place]].ended != nil { required += 1 }
                entries.unlift(move.place)
                candidate = move.isDrop ? nil : entries.next[move.place]
                continue
            }
            guard budget > 0 else { return .undecided }
            budget -= 1
            let step = steps[entries.steps[place]]
            let isDrop = step.ended == nil && model.isObsolete(step.step, in: current.state)
            // There is a next entry: a step that has to be taken has its return in the list.
            candidate = isDrop ? nil : entries.next[place]
            guard let state = isDrop ? current.state : model.apply(step.step, to: current.state) else { continue }
            entries.lift(place)
            let furthest = max(current.furthest, place)
            let reached = Configuration(furthest: furthest, skipped: entries.places(before: furthest), state: state)
            guard tried.insert(reached).inserted else {
                entries.unlift(place)
                continue
            }
            if step.ended != nil { required -= 1 }
            if required == 0 { return .linearizable }
            path.append(Move(place: place, before: current, isDrop: isDrop))
            current = reached
            candidate = entries.next[Entries.head]
        }
    }
}
