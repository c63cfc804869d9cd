/// The calls that a worker has found without a result since their run was last woken. Each result that arrives wakes
/// the run, so the worker need not poll them again before that.
struct PolledCalls: Sendable {
    /// The journal's ``RunJournal/wakes`` before these polls.
    private(set) var wakes: Int = 0
    private var polled: Set<CallPlace> = []

    var count: Int { polled.count }

    /// Takes note of wakes that concern only these calls.
    mutating func advance(to wakes: Int, resetting places: [CallPlace]) {
        self.wakes = wakes
        polled.subtract(places)
    }

    mutating func begin(wakes: Int) {
        if wakes != self.wakes { (self.wakes, polled) = (wakes, []) }
    }

    /// Whether the call must be polled. The caller does so.
    mutating func isDue(_ place: CallPlace) -> Bool { polled.insert(place).inserted }

    func wasPolled(_ place: CallPlace) -> Bool { polled.contains(place) }

    mutating func markPolled(_ place: CallPlace) { polled.insert(place) }

    /// Makes a call due that has begun to wait for something else.
    mutating func reset(_ place: CallPlace) { polled.remove(place) }
}
