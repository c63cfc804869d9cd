/// The calls that a worker has found without a result since their run was last woken. Each result that arrives wakes
/// the run, so the worker need not poll them again before that.
package struct PolledCalls: Sendable {
    /// The journal's ``RunJournal/wakes`` before these polls.
    package private(set) var wakes: Int = 0
    private var polled: Set<CallPlace> = []

    package init() {}

    package var count: Int { polled.count }

    /// Takes note of wakes that concern only these calls.
    package mutating func advance(to wakes: Int, resetting places: [CallPlace]) {
        self.wakes = wakes
        polled.subtract(places)
    }

    package mutating func begin(wakes: Int) {
        if wakes != self.wakes { (self.wakes, polled) = (wakes, []) }
    }

    /// Whether the call must be polled. The caller does so.
    package mutating func isDue(_ place: CallPlace) -> Bool { polled.insert(place).inserted }

    package func wasPolled(_ place: CallPlace) -> Bool { polled.contains(place) }

    package mutating func markPolled(_ place: CallPlace) { polled.insert(place) }

    /// Makes a call due that has begun to wait for something else.
    package mutating func reset(_ place: CallPlace) { polled.remove(place) }
}
