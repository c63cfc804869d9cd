/// One form of one kind of fault, over all runs of a series.
package struct FaultTotal: Sendable, Hashable, Codable {
    /// The name of the fault in the scenarios.
    package var title: String
    /// The form, such as a point or a kind of restart; empty if there is only one.
    package var form: String
    package var planned = 0
    /// The number of faults that were confirmed from outside.
    package var confirmed = 0
    /// What the machine lacks for this fault; nil if nothing is missing.
    package var absence: String?

    /// Whether the fault was planned at least three times but never confirmed, although the machine lacks nothing for
    /// it.
    package var isMissing: Bool { planned >= 3 && confirmed == 0 && absence == nil }

    init(_ title: String, _ form: String) {
        self.title = title
        self.form = form
    }

    /// By title and form.
    static func of(_ results: [ChaosResult]) -> [FaultTotal] {
        var totals: [FaultTotal] = []
        func count(_ title: String, _ form: String, _ planned: Int, _ confirmed: Int, _ absence: String?) {
            let place = totals.firstIndex { ($0.title, $0.form) >= (title, form) } ?? totals.count
            if place == totals.count || (totals[place].title, totals[place].form) != (title, form) {
                totals.insert(FaultTotal(title, form), at: place)
            }
            totals[place].planned += planned
            totals[place].confirmed += confirmed
            totals[place].absence = totals[place].absence ?? absence
        }
        for tally in results.flatMap(\.faults) {
            if tally.variants.isEmpty { count(tally.title, "", tally.planned, tally.confirmed, tally.absence) }
            for form in tally.variants { count(tally.title, form.name, form.planned, form.confirmed, tally.absence) }
        }
        return totals
    }
}
