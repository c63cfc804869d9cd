import HoldfastRuntime
import Testing

@testable import HoldfastRunCore

/// Each row is a journal with one entry a second, and what its run must wait for.
@Suite("The admission of runs, as tables") struct RunAdmissionTests {
    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let journal: [RunEvent]
        var limits = RunLimits(rate: RunLimits.Rate(runs: 5), deadline: .seconds(60))
        var delay: Duration?
        var start: Int?
        var isRated = false
        var isInLine = false
        var deadline: Int?
    }

    static let begun = RunEvent.begun(worker: "w", opening: nil)
    static let waiting = RunEvent.waiting("a slot", isOutage: false)
    static let cancelled = RunEvent.cancelled(reason: "", by: "")
    static let reopened = RunEvent.reopened(turns: 1, by: "")

    static let rows: [Row] = [
        Row(testDescription: "no limits", journal: [], limits: RunLimits()),
        Row(testDescription: "new", journal: [], isRated: true, isInLine: true, deadline: 60),
        Row(
            testDescription: "delayed", journal: [], delay: .seconds(30), start: 30, isRated: true, isInLine: true,
            deadline: 90),
        Row(testDescription: "begun", journal: [begun], delay: .seconds(30), deadline: 90),
        Row(testDescription: "waits after it has begun", journal: [begun, waiting], deadline: 60),
        Row(testDescription: "cancelled", journal: [begun, cancelled]),
        Row(testDescription: "cancelled in line", journal: [waiting, cancelled], isRated: true, isInLine: true),
        Row(
            testDescription: "in line, for a worker without its limits", journal: [waiting], limits: RunLimits(),
            isInLine: true),
        Row(
            testDescription: "resumed", journal: [begun, cancelled, reopened], isRated: true, isInLine: true,
            deadline: 63),
        Row(testDescription: "resumed and begun", journal: [begun, reopened, begun], deadline: 62),
    ]

    @Test(arguments: rows) func theJournalDecidesWhatARunWaitsFor(_ row: Row) {
        var request = RunRequest(agent: "clerk", input: "")
        request.delay = row.delay
        let admission = Self.admission(request, row.limits, row.journal)
        #expect(admission.start == row.start.map(Self.second))
        #expect(admission.rate == (row.isRated ? ModelRate(name: "runs:clerk", requests: 5) : nil))
        #expect(admission.line == (row.isInLine ? "runs:clerk" : nil))
        #expect(admission.deadline == row.deadline.map(Self.second))
        let later = admission.afterBeginning
        #expect(later.start == nil && later.rate == nil && later.line == nil && later.deadline == admission.deadline)
    }

    @Test(arguments: [
        (RunConcurrency(), RunConcurrency(runs: 4, perContext: ["tenant": 2])),
        (RunConcurrency(runs: 9), RunConcurrency(runs: 9, perContext: ["tenant": 2])),
        (
            RunConcurrency(perContext: ["tenant": 3, "user": 1]),
            RunConcurrency(runs: 4, perContext: ["tenant": 3, "user": 1])
        ),
    ])
    func aRunsOwnLimitsReplaceTheUsualOnes(own: RunConcurrency, result: RunConcurrency) {
        var request = RunRequest(agent: "clerk", input: "")
        request.limits.concurrency = own
        let usual = RunLimits(concurrency: RunConcurrency(runs: 4, perContext: ["tenant": 2]))
        #expect(Self.admission(request, usual, []).concurrency == result)
    }

    private static func admission(_ request: RunRequest, _ usual: RunLimits, _ journal: [RunEvent]) -> RunAdmission {
        let entries = ([.created(request)] + journal).enumerated().map {
            RunEntry(number: $0 + 1, at: second($0), event: $1)
        }
        return RunAdmission(request, usual, entries, isAttached: false)
    }

    private static func second(_ count: Int) -> WallTime { WallTime(microseconds: Int64(count) * 1_000_000) }
}
