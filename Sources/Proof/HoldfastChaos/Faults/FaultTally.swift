/// The results of the planned faults of one kind.
package struct FaultTally: Sendable, Hashable, Codable {
    /// One form of a fault: at one point, or with one kind of restart.
    package struct Variant: Sendable, Hashable, Codable {
        package var name: String
        package var planned = 0
        package var confirmed = 0
    }

    /// The name of the fault in the scenario, such as `kill worker`.
    package var title: String
    package var planned: Int
    package var injected = 0
    /// The number of injected faults that were confirmed from outside: by the state of a process, by a server's own
    /// report or by the counters of a link.
    package var confirmed = 0
    /// The number of injected faults that could not be undone. The rest of the run then had fewer servers or workers
    /// than planned.
    package var unhealed = 0
    /// The reasons why other faults could not be injected, each reason once, at most five.
    package var reasons: [String] = []
    /// The forms, by name; empty if the fault has only one form.
    package var variants: [Variant] = []
    /// What this machine lacks for faults of this kind; nil if nothing is missing. Such faults are skipped and
    /// reported.
    package var absence: String?

    init(_ title: String, planned: Int) {
        self.title = title
        self.planned = planned
    }

    init(_ title: String, of plan: FaultPlan) {
        self.init(title, planned: 0)
        for entry in plan.entries where entry.title == title { self.plan(entry.variant) }
        if planned == 0 { skip("none of its times is within the run") }
    }

    mutating func plan(_ variant: String) {
        planned += 1
        count(variant) { $0.planned += 1 }
    }

    mutating func skip(_ reason: String) {
        if reasons.count < 5, !reasons.contains(reason) { reasons.append(reason) }
    }

    mutating func confirm(_ variant: String) {
        confirmed += 1
        count(variant) { $0.confirmed += 1 }
    }

    private mutating func count(_ variant: String, _ change: (inout Variant) -> Void) {
        if variant.isEmpty { return }
        let place = variants.firstIndex { $0.name >= variant } ?? variants.count
        if place == variants.count || variants[place].name != variant {
            variants.insert(Variant(name: variant), at: place)
        }
        change(&variants[place])
    }

    /// Whether enough faults happened. A run without its planned faults proves nothing, so at least half of them must
    /// have been confirmed.
    package var isEnough: Bool { planned > 0 && confirmed >= (planned + 1) / 2 && unhealed == 0 }
}
