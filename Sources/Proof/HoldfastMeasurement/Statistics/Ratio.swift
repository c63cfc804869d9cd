/// A figure that depends little on the machine, with its value in each round of a measurement.
package struct Ratio: Sendable, Codable {
    package enum Direction: String, Sendable, Codable { case higher, lower }

    /// The description of the load, with every setting that changes the figure.
    package var load: String
    package var name: String
    package var better: Direction
    package var rounds: [Double]

    package init(load: String, name: String, better: Direction, rounds: [Double]) {
        self.load = load
        self.name = name
        self.better = better
        self.rounds = rounds
    }

    /// Fewer rounds say too little about the noise.
    package static let fewestRounds: Int = 3

    /// Never zero, so that it can divide.
    package var median: Double { max(1e-6, rounds.median ?? 0) }

    /// The distance between the best and the worst round, as a part of the median.
    var spread: Double { ((rounds.max() ?? 0) - (rounds.min() ?? 0)) / median }
}

/// A ratio beside its value in an earlier measurement.
package struct RatioComparison: Sendable, Encodable {
    package enum Verdict: String, Sendable, Encodable { case better, same, worse }

    /// Separate runs differ by about this much even if the rounds of each happen to agree.
    private static let leastNoise: Double = 0.1

    package let load: String
    package let name: String
    package let baseline: Double
    package let now: Double
    /// The spreads of both measurements together. One median may be `1 + noise` times the other and count as the same.
    package let noise: Double
    package let verdict: Verdict

    package init(_ new: Ratio, baseline old: Ratio) {
        (load, name, baseline, now) = (new.load, new.name, old.median, new.median)
        noise = max(Self.leastNoise, old.spread + new.spread).thousandths
        let gain: Double = new.better == .higher ? now / baseline : baseline / now
        verdict = gain > 1 + noise ? .better : 1 / gain > 1 + noise ? .worse : .same
    }
}
