import HoldfastChaos
import HoldfastHistory

/// The verdict as `--json` prints it.
struct DemoReport: Codable {
    struct Line: Codable {
        var what: String
        var value: String
        /// Absent: told, not judged.
        var holds: Bool?
    }

    var seed: UInt64
    var unsafe: Bool
    var holds: Bool
    var verdict: [Line]
    /// What each checker counted and found.
    var judgements: [Judgement]

    init(_ verdict: DemoVerdict, seed: UInt64, unsafe: Bool) {
        self.seed = seed
        self.unsafe = unsafe
        holds = verdict.holds
        self.verdict = verdict.lines.map {
            Line(what: $0.what.trimmingPrefix(while: { $0 == " " }).description, value: $0.value, holds: $0.holds)
        }
        judgements = verdict.judgements
    }
}
