package import HoldfastHistory
import HoldfastRuntime
package import HoldfastTerminal

/// The results of `holdfast bench capacity`.
package struct CapacityReport: BenchResult {
    let traits: LoadTraits
    private let ceiling: Double
    package let servers: [ServerState]
    package let machine: MachineFacts
    /// Nil until the single operations have been measured.
    var limit: Duration?
    var idle: Bottleneck.Idle?
    var stages: [CapacityStage] = []
    /// The rate on which the search has settled, and what speaks for it.
    private var settled: (rate: Double, evidence: RateEvidence)?
    /// The operations that the p99 of that rate needs.
    package private(set) var checklist: Checklist?
    package var isInterrupted: Bool = false
    package private(set) var thresholds: [Threshold.Result] = []
    private var bottleneck: Bottleneck?
    private var notes: [String] = []

    init(_ traits: LoadTraits, ceiling: Double, servers: [ServerState], machine: MachineFacts) {
        self.traits = traits
        self.ceiling = ceiling
        self.servers = servers
        self.machine = machine
    }

    /// Nil unless a rate is confirmed, also in part if the user accepts that.
    var capacity: Double? { checklist?.verdict == .valid ? settled?.rate : nil }

    mutating func settle(on rate: Double, _ evidence: RateEvidence, acceptsPartial: Bool) {
        settled = (rate, evidence)
        // Too many misses are no partial success.
        var list = Checklist(acceptsPartial: acceptsPartial && evidence.misses * 100 <= evidence.samples)
        let missing = max(0, evidence.needed - evidence.samples)
        list.add(tested: evidence.samples, missing: missing, as: "\(missing) more \(unit), which a p99 needs")
        checklist = list
    }

    /// - Parameter leftovers: A sentence about the work that stays in the store.
    mutating func conclude(offered: Int, leftovers: String?, _ thresholds: [Threshold]) {
        if let calls = traits.calls, offered > calls {
            let count = BenchText.amount(Double(offered))
            notes.append(
                "The \(count) \(unit) had only \(calls.counted("different input")). If a repeated input is less work, "
                    + "give more with --arguments.")
        }
        notes += leftovers.map { ["\($0)."] } ?? []
        guard !isInterrupted, let idle else { return }
        bottleneck = capacity == ceiling ? nil : Bottleneck.of(stages, traits, idle: idle)
        var load = BenchPage.Load(name: "at the capacity", perSecond: settled?.rate ?? 0, latencies: times(\.latency))
        let judged = confirmations.isEmpty ? Array(stages.suffix(1)) : confirmations
        load.errors = judged.map(\.errors).reduce(0, +)
        load.attempts = judged.map(\.due).reduce(0, +)
        load.outage = outage
        self.thresholds = thresholds.map { $0.judge(load) }
    }

    package var title: String { "Capacity for \(unit)" }
    var unit: String { traits.kind.rawValue }
    var confirmed: CapacityStage? { capacity == nil ? nil : stages.last }
    private var confirmations: [CapacityStage] { settled?.evidence.confirmations ?? [] }

    /// The times of all stages that have confirmed the rate.
    func times(_ part: (CapacityStage) -> Latencies) -> Latencies {
        confirmations.reduce(into: Latencies()) { $0.add(part($1)) }
    }

    var isLowerBound: Bool { capacity == ceiling || capacity != nil && bottleneck?.kind == .generator }
    private var outage: Duration { stages.map(\.outage).max() ?? .zero }

    package var headline: [String] {
        var lines = [conclusion.headline(result)]
        if let stalled = stages.first(where: { $0.outage == outage }), outage >= OutageLog.stall {
            lines.append(
                "The load stalled: nothing ended for \(outage.shown), at \(BenchText.amount(stalled.rate)) a second.")
        }
        if let failed = stages.first(where: { $0.errors > 0 }), let reason = failed.firstError {
            let count = stages.map(\.errors).reduce(0, +)
            lines.append(
                "\(count) of the \(unit) failed, the first at \(BenchText.amount(failed.rate)) a second: \(reason)")
        }
        if let bottleneck {
            let name = bottleneck.kind == .unknown ? "cannot be told" : "is \(bottleneck.kind.rawValue)"
            let bound = isLowerBound ? ", so the result is only a lower bound" : ""
            lines.append("The bottleneck \(name)\(bound). \(bottleneck.evidence)")
        } else if capacity == ceiling {
            lines.append("That is the ceiling of the search, so the result is only a lower bound: raise --max-rate.")
        }
        return lines + notes
    }

    private var result: String {
        guard !isInterrupted, let limit else { return "The search was interrupted, so no rate is confirmed." }
        if let settled, capacity == nil {
            return "Up to \(BenchText.amount(settled.rate)) \(unit) a second may hold, but that rate is not confirmed."
        }
        guard let capacity, let p99 = times(\.latency).percentile(99) else {
            return "No rate was confirmed with a p99 of at most \(limit.shown)."
        }
        let count = BenchText.amount(Double(times(\.latency).count))
        let down = servers.count { $0.isDown || $0.answers == false }
        return "\(isLowerBound ? "At least " : "")\(BenchText.amount(capacity)) \(unit) a second hold"
            + (down > 0 ? " with \(down.counted("lock node")) down" : "")
            + ": the p99 of \(count) \(unit) is \(p99.shown), and its limit \(limit.shown)."
    }

    package var checks: [BenchCheck] {
        let found = BenchCheck(
            "a rate holds", settled == nil ? .invalid : .valid,
            complaint: "no rate was confirmed: look at the bottleneck, or raise --p99")
        return [found] + thresholds.map(BenchCheck.init)
    }

    /// A row for each stage, in the order of the search.
    var stageTable: (heads: [String], rows: [[String]]) {
        func time(_ percentile: Double, _ times: Latencies) -> String { times.percentile(percentile)?.shown ?? "-" }
        let heads = ["offered/s", "done/s", "p50", "p99", "max", "server CPU", "machine CPU", "result"]
        let rows = stages.map { stage in
            [
                BenchText.amount(stage.rate), BenchText.amount(stage.perSecond), time(50, stage.latency),
                time(99, stage.latency), time(100, stage.latency),
                stage.use.busiestServer == nil ? "-" : Bottleneck.percent(stage.use.server),
                Bottleneck.percent(stage.use.machine),
                stage.phase == .confirming && stage.verdict == .held && stage.rate == capacity
                    ? "confirmed" : stage.verdict.rawValue,
            ]
        }
        return (heads, rows)
    }

    /// The parts of an operation's time at the capacity.
    var spans: [(name: String, latencies: Latencies)] {
        guard capacity != nil else { return [] }
        let parts = [(traits.waiting, times(\.waiting)), (traits.working, times(\.working))]
        guard traits.kind == .locks else { return parts + [("in all", times(\.latency))] }
        return idle?.working == .zero ? [parts[0]] : parts
    }

    package func tables(_ palette: Palette) -> [String] {
        let (heads, rows) = stageTable
        var table = Table(heads, right: Set(0..<heads.count - 1))
        for row in rows { table.add(row.map { Table.Cell($0) }) }
        let parts = spans.isEmpty ? [] : BenchSpans.table("at the capacity", spans).lines(palette) + [""]
        return [traits.description.visible] + parts + (rows.isEmpty ? [] : table.lines(palette))
    }

    private enum CodingKeys: String, CodingKey {
        case headline, verdict, samples, subject, load, bottleneck, stages, servers, machine, thresholds, interrupted
        case capacity = "capacity_per_s"
        case isLowerBound = "lower_bound"
        case limit = "p99_limit_us"
        case outage = "outage_us"
    }

    package func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(headline, forKey: .headline)
        try fields.encode(conclusion.verdict, forKey: .verdict)
        try fields.encodeIfPresent(settled?.evidence.samples, forKey: .samples)
        try fields.encode(traits.kind, forKey: .subject)
        try fields.encode(traits.description, forKey: .load)
        try fields.encode(capacity, forKey: .capacity)
        try fields.encode(isLowerBound, forKey: .isLowerBound)
        try fields.encodeIfPresent(limit?.inMicroseconds, forKey: .limit)
        try fields.encodeIfPresent(bottleneck, forKey: .bottleneck)
        try fields.encode(outage.inMicroseconds, forKey: .outage)
        try fields.encode(stages, forKey: .stages)
        try fields.encode(servers, forKey: .servers)
        try fields.encode(machine, forKey: .machine)
        if !thresholds.isEmpty { try fields.encode(thresholds, forKey: .thresholds) }
        if isInterrupted { try fields.encode(true, forKey: .interrupted) }
    }
}
