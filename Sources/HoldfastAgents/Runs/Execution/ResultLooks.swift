/// Which calls a worker has found without a result since their run was last woken. Each result that arrives wakes the
/// run, so these need no other look before that.
struct ResultLooks: Sendable {
    /// The journal's ``RunJournal/wakes`` before these looks.
    private(set) var wakes: Int = 0
    private var seen: Set<CallPlace> = []

    mutating func begin(wakes: Int) {
        if wakes != self.wakes { (self.wakes, seen) = (wakes, []) }
    }

    /// Whether the result of the call must be looked for. The caller does so.
    mutating func isDue(_ place: CallPlace) -> Bool { seen.insert(place).inserted }
}
