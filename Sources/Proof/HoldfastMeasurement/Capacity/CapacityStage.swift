import HoldfastRuntime

/// The figures of one rate in a search for the capacity.
package struct CapacityStage: Sendable {
    package enum Verdict: String, Sendable, Encodable {
        case held
        case errors = "too many errors"
        case backlog = "backlog grew"
        case slow = "p99 over the limit"
    }

    private struct Work {
        let due: Instant
        let submitted: Instant
        let began: Instant
        let ended: Instant
    }

    /// A backlog grows if the waits grow by this share of the time. That is also the share by which the rate exceeds
    /// the throughput.
    private static let tolerance: Double = 0.01

    package let rate: Double
    package let phase: CapacitySearch.Phase
    package let use: ResourceUse
    package let due: Int
    package private(set) var errors: Int = 0
    /// The operations that have succeeded only at a later attempt.
    package private(set) var retried: Int = 0
    /// The operations that have failed, were late or never began.
    package private(set) var misses: Int = 0
    /// Whether most of these have taken longer than the limit even without their wait. That does not count in an
    /// overload, which slows down all work, and which a lower rate mends.
    package private(set) var isWorkSlow: Bool = false
    package private(set) var firstError: String?
    package private(set) var verdict: Verdict = .held
    package private(set) var perSecond: Double = 0
    /// The time that the limit is for.
    package private(set) var latency: Latencies = Latencies()
    package private(set) var waiting: Latencies = Latencies()
    package private(set) var working: Latencies = Latencies()
    package private(set) var outage: Duration = .zero
    /// The number of operations at work, if that stayed at its maximum while others were waiting for their turn.
    package private(set) var busySlots: Int?
    /// The mean number of operations at work.
    package private(set) var meanAtWork: Double = 0
    /// Whether most of the last operations had to wait before they could be submitted at all.
    package private(set) var isSubmittedLate: Bool = false
    /// Whether the jobs that the operations have enqueued have piled up.
    package private(set) var hasFollowUpBacklog: Bool = false

    var hasTooManyMisses: Bool { misses * 100 > due }

    /// - Parameters:
    ///   - operations: In the order in which they were due.
    ///   - limit: The highest p99 that holds. A failed operation counts as slower than that.
    ///   - usual: The latency without a load. A wait of that length is no outage.
    ///   - followUps: How long the jobs that the operations have enqueued went on after the last operation, in this
    ///     stage and without a load. No record links them to their operation, so that time is added to each.
    package init(
        rate: Double, phase: CapacitySearch.Phase, _ operations: [TimedOperation], use: ResourceUse,
        kind: LoadTraits.Kind, limit: Duration, usual: Duration,
        followUps: (now: Duration, alone: Duration) = (.zero, .zero)
    ) {
        self.rate = rate
        self.phase = phase
        self.use = use
        due = operations.count
        var works: [Work] = []
        var outages = OutageLog()
        var late = 0
        var slow = 0
        var omitted = 0
        for operation in operations {
            switch operation.outcome {
            case .done(let began, let ended, let wasRetried):
                if wasRetried { retried += 1 }
                let end = kind == .locks ? began : ended.advanced(by: followUps.now)
                works.append(Work(due: operation.due, submitted: operation.submitted, began: began, ended: ended))
                latency.record(operation.due.duration(to: end))
                waiting.record(operation.due.duration(to: began))
                working.record(began.duration(to: ended))
                outages.record(from: min(end, operation.due.advanced(by: usual)), to: end)
                if operation.due.duration(to: end) > limit { late += 1 }
                if began.duration(to: end) - followUps.now > limit { slow += 1 }
            case .failed(let reason):
                errors += 1
                firstError = firstError ?? reason
                outages.record(from: operation.due, to: operation.submitted, succeeded: false)
            case .omitted:
                omitted += 1
                outages.record(from: operation.due, to: operation.submitted, succeeded: false)
            case nil: preconditionFailure("a stage is judged when all its operations have ended")
            }
        }
        outage = outages.longest
        misses = late + errors + omitted
        let noise = max(followUps.alone, .milliseconds(20), .seconds(Self.tolerance * Double(due) / rate))
        hasFollowUpBacklog = followUps.now > followUps.alone + noise
        let grows = hasFollowUpBacklog || omitted * 100 > due || Self.backlogGrows(works, usual: usual)
        let isOverloaded = grows || (working.percentile(50) ?? .zero) > (usual - followUps.alone) * 1.5
        isWorkSlow = !isOverloaded && slow * 2 > misses
        verdict = errors * 100 > due ? .errors : grows ? .backlog : hasTooManyMisses ? .slow : .held
        measureWork(works, usual: usual - followUps.now)
    }

    /// Compares the median waits of the first and the last third, so that a few slow operations decide nothing.
    private static func backlogGrows(_ works: [Work], usual: Duration) -> Bool {
        let third = works.count / 3
        func wait(_ part: ArraySlice<Work>) -> Double { part.map { $0.due.duration(to: $0.began).seconds }.median ?? 0 }
        guard third > 0 else { return false }
        let between = works[0].due.duration(to: works[works.count - third].due).seconds
        // Among a few operations, one that waits for its predecessor is no backlog yet.
        let noise = max(0.005, usual.seconds / Double(third))
        return wait(works.suffix(third)) - wait(works.prefix(third)) > max(noise, tolerance * between)
    }

    private mutating func measureWork(_ works: [Work], usual: Duration) {
        guard let start = works.first?.due, let end = works.map(\.ended).max() else { return }
        let seconds = max(Double(due) / rate, (start.duration(to: end) - usual).seconds)
        perSecond = (Double(works.count) / seconds).thousandths
        meanAtWork = works.map { $0.began.duration(to: $0.ended).seconds }.reduce(0, +) / seconds

        let last = works.suffix(max(1, works.count / 3))
        isSubmittedLate =
            last.count { $0.due.duration(to: $0.submitted) > $0.submitted.duration(to: $0.began) } * 2
            > last.count
        // Slots are the limit if their number stays at work whenever another operation is ready and must wait.
        let moments = (0..<40).map { start.advanced(by: start.duration(to: end) * (Double($0) + 0.5) / 40) }
        let atWork = moments.compactMap { moment in
            works.contains { $0.submitted <= moment && moment < $0.began }
                ? works.count { $0.began <= moment && moment < $0.ended } : nil
        }.sorted()
        guard atWork.count >= 20 else { return }
        // A slot is empty for a moment between two operations, and longer on a busy machine.
        let (most, mean) = (atWork[atWork.count * 9 / 10], Double(atWork.reduce(0, +)) / Double(atWork.count))
        if most > 0, mean >= 0.75 * Double(most) { busySlots = most }
    }
}

extension CapacityStage: Encodable {
    private enum CodingKeys: String, CodingKey {
        case rate, phase, verdict, due, errors, misses
        case perSecond = "per_s"
        case firstError = "first_error"
        case latency = "latency_us"
        case waiting = "waiting_us"
        case working = "working_us"
        case outage = "outage_us"
        case use = "cpu"
    }

    package func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(rate, forKey: .rate)
        try fields.encode(phase, forKey: .phase)
        try fields.encode(verdict, forKey: .verdict)
        try fields.encode(due, forKey: .due)
        try fields.encode(errors, forKey: .errors)
        try fields.encode(misses, forKey: .misses)
        try fields.encode(perSecond, forKey: .perSecond)
        try fields.encodeIfPresent(firstError, forKey: .firstError)
        try fields.encodeIfPresent(BenchSpans(latency), forKey: .latency)
        try fields.encodeIfPresent(BenchSpans(waiting), forKey: .waiting)
        try fields.encodeIfPresent(BenchSpans(working), forKey: .working)
        try fields.encode(outage.inMicroseconds, forKey: .outage)
        try fields.encode(use, forKey: .use)
    }
}
