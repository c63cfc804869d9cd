package import HoldfastHistory

/// The search for a mutant: whether the checkers noticed the missing protection.
package struct MutantHunt: Sendable, Hashable, Codable {
    package var mutant: Mutant
    package var scenario: String
    package var runs = 0
    /// The violation that revealed the mutant; nil if it survived.
    package var evidence: String?

    package init(mutant: Mutant, scenario: String) {
        self.mutant = mutant
        self.scenario = scenario
    }

    package var isFound: Bool { evidence != nil }
}

/// The combined result of several runs.
package struct BatterySummary: Sendable, Codable {
    package var verdict: Verdict
    package var results: [ChaosResult]
    package var hunts: [MutantHunt]
    /// Events that had to happen in at least one run of a scenario but did not, by scenario.
    package var missing: [String: [Occurrence]]
    /// The faults of all runs together, one entry for each form of each kind of fault.
    package var faults: [FaultTotal]

    /// The events and faults that had to happen in one of the runs, but did not.
    var gaps: [String] {
        missing.flatMap { scenario, events in events.map { "\(scenario): \($0.rawValue)" } }.sorted()
            + faults.filter(\.isMissing).map { $0.form.isEmpty ? $0.title : "\($0.title): \($0.form)" }
    }

    package var conclusion: Conclusion { Conclusion(verdict, of: results.map(\.conclusion)) }

    package init(_ results: [ChaosResult], _ hunts: [MutantHunt]) {
        self.results = results
        self.hunts = hunts
        missing = [:]
        faults = FaultTotal.of(results.filter { $0.mutant == nil })
        // A mutant's runs are not asked for it: what they lack may be the protection's doing.
        for (scenario, runs) in Dictionary(grouping: results.filter { $0.mutant == nil }, by: \.scenario) {
            let expected = runs.first?.expected ?? []
            let absent = expected.filter { occurrence in
                runs.allSatisfy { ($0.occurrences[occurrence.rawValue] ?? 0) == 0 }
            }
            if !absent.isEmpty { missing[scenario] = absent }
        }
        verdict =
            (results.map(\.verdict) + hunts.map { $0.isFound ? .valid : .invalid }
            + (missing.isEmpty ? [] : [.unknown]) + (faults.contains(where: \.isMissing) ? [.unknown] : [])).combined
    }
}
