import Glibc

/// Weighs all that a search has seen for and against one rate.
///
/// The stages of that rate count, and so does each stage that broke although it had no more load to blame: one at a
/// lower rate, or a confirmation whose work itself was too slow.
package struct RateEvidence: Sendable {
    package enum Finding: Sendable {
        case holds
        case broken
        /// A further stage is needed.
        case open
    }

    /// With 95% confidence, no larger share of the operations may miss the limit.
    private static let worstShare: Double = 0.02

    /// The operations that count, and those of them that have failed or were late.
    package let samples: Int
    package let misses: Int
    /// The number of samples with which the rate holds, if no further one misses the limit.
    package let needed: Int
    package let finding: Finding
    /// The stages that have tried to confirm the rate.
    package let confirmations: [CapacityStage]

    package init(for rate: Double, in stages: [CapacityStage]) {
        let counted = stages.filter { stage in
            stage.rate == rate
                || stage.hasTooManyMisses && (stage.rate < rate || stage.phase == .confirming && stage.isWorkSlow)
        }
        samples = counted.map(\.due).reduce(0, +)
        misses = counted.map(\.misses).reduce(0, +)
        needed = Self.samplesNeeded(beside: misses)
        confirmations = counted.filter { $0.rate == rate && $0.phase == .confirming }
        let own = (
            samples: confirmations.map(\.due).reduce(0, +), misses: confirmations.map(\.misses).reduce(0, +)
        )
        // A single miss among a few operations says nothing yet.
        let isMissed = misses > 1 && own.misses * 100 > own.samples
        let isBroken = isMissed || confirmations.contains { $0.verdict == .backlog }
        finding = isBroken ? .broken : samples >= needed && !confirmations.isEmpty ? .holds : .open
    }

    /// At most 1% may be misses, and the upper end of their Clopper–Pearson interval may be at most ``worstShare``.
    private static func samplesNeeded(beside misses: Int) -> Int {
        // From here on the first condition implies the second.
        if misses >= 6 { return misses * 100 }
        func chance(among count: Int) -> Double {
            var term = pow(1 - worstShare, Double(count))
            var sum = term
            for earlier in 0..<misses {
                term *= Double(count - earlier) / Double(earlier + 1) * worstShare / (1 - worstShare)
                sum += term
            }
            return sum
        }
        var count = max(100, misses * 100)
        while chance(among: count) > 0.05 { count += 1 }
        return count
    }
}
