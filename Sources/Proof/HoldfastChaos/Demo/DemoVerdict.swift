package import HoldfastHistory

/// The result of a demonstration.
package struct DemoVerdict: Sendable, Hashable {
    /// One line of the result: a number, and whether it has the required value.
    package struct Line: Sendable, Hashable {
        package var what: String
        package var value: String
        /// Whether the value is the required one; nil if there is no requirement.
        package var holds: Bool?
    }

    /// The judgements of the checkers, one per guarantee.
    package var judgements: [Judgement]
    package var lines: [Line] = []

    /// Whether every guarantee held and the planned faults really happened.
    package var holds: Bool { !lines.contains { $0.holds == false } }

    init(_ result: ChaosResult, _ race: DemoRace) {
        self.init(result)
        let audit: [Line] = exchange(&lines, with: [])
        add("agents that each add 1 to one balance", Int64(DemoRace.agents))
        add("  balance with only a lock", race.locked.balance)
        add("  balance with reads and writes", race.declared.balance, mustBe: Int64(DemoRace.agents))
        add("    refused for a stale read", race.declared.conflicts)
        add("    requests to the model", race.declared.modelRequests)
        lines += audit
    }

    init(_ result: ChaosResult) {
        judgements = result.judgements
        func figure(_ guarantee: String, _ name: String) -> Int64? { result.judgement(guarantee)?.figure(name) }
        func ledger(_ name: String) -> Int64? { figure(LedgerCheck.guarantee, name) }
        func writes(_ name: String) -> Int64? { figure(AcceptanceCheck.guarantee, name) }
        func tokens(_ name: String) -> Int64? { figure(TokenCheck.guarantee, name) }
        func runs(_ name: String) -> Int64? { figure(RunCheck.guarantee, name) }
        add("transfers asked", ledger("transfers asked"))
        add("transfers applied", ledger("transfers applied"), mustBe: ledger("transfers asked"))
        add("  applied twice", ledger("applied twice"), mustBe: 0)
        add("  lost", ledger("lost"), mustBe: 0)
        add("  never asked for", ledger("never asked for"), mustBe: 0)
        add("money before", ledger("money before"))
        add("money after", ledger("money after"), mustBe: ledger("money before"))
        add("accounts with a wrong balance", ledger("accounts with a wrong balance"), mustBe: 0)
        add("stale writes attempted", writes("stale writes attempted"))
        add("  refused", writes("stale writes refused"))
        add("  accepted", writes("stale writes accepted"), mustBe: 0)
        add("written from an outdated read", ledger("written from an outdated read"), mustBe: 0)
        add("locks granted", tokens("issued"))
        add("  lost to a pause or a failure", Int64(result.occurrences[Occurrence.leaseLost.rawValue] ?? 0))
        add("tokens issued twice", tokens("issued twice"), mustBe: 0)
        add("tokens out of order", tokens("out of order"), mustBe: 0)
        add("runs of agents", runs("runs given"))
        add("  went on after a failure", runs("executed more than once"))
        add("  lost", runs("runs lost"), mustBe: 0)
        add("  not completed", runs("runs not completed"), mustBe: 0)
        add("effects outside the ledger", runs("effects outside the ledger"))
        add("  allowed again by a person", runs("allowed again by a person"))
        add("  repeated without permission", runs("effects repeated without permission"), mustBe: 0)
        add("model answers recorded twice", runs("answers recorded twice"), mustBe: 0)
        lines.append(
            Line(what: "queue empty at the end", value: result.isDrained ? "yes" : "no", holds: result.isDrained))
        let recovery = Self.recovery(runs("recovery p50 in ms"), runs("recovery max in ms"))
        lines.append(Line(what: "recovery after a kill, p50 / max", value: recovery, holds: nil))
        for (title, what) in [
            ("kill worker", "worker kills"), ("pause worker", "pauses beyond the lease"),
            ("kill node", "lock node kills"), ("kill store", "failovers of the store"),
        ] {
            let tally = result.faults.first { $0.title == title }
            lines.append(Line(what: what, value: "\(tally?.confirmed ?? 0)", holds: tally?.isEnough ?? true))
        }
        // What no line above counts must not be passed over.
        for judgement in judgements where judgement.verdict != .valid {
            let isBroken = judgement.verdict == .invalid
            lines.append(
                Line(what: judgement.guarantee, value: judgement.verdict.rawValue, holds: isBroken ? false : nil))
        }
    }

    private mutating func add(_ what: String, _ value: Int64?, mustBe expected: Int64? = nil) {
        lines.append(Line(what: what, value: value.map(String.init) ?? "", holds: expected.map { value == $0 }))
    }

    private static func recovery(_ median: Int64?, _ longest: Int64?) -> String {
        guard let median, let longest else { return "none needed" }
        func text(_ milliseconds: Int64) -> String { "\((Double(milliseconds) / 100).rounded() / 10) s" }
        return "\(text(median)) / \(text(longest))"
    }
}
