import Checkout
import Foundation
import HoldfastHistory
import HoldfastRuntime
import TestTags
import Testing

@testable import HoldfastChaos

/// The search against small locks with one mistake each, and against the same locks without it.
@Suite(.serialized, .timeLimit(.minutes(12)), .lane(.heavy)) struct LockSearchTests {
    struct Mistake: Sendable {
        let adapter: String
        let finding: String
        /// Fewer kinds of faults make fewer scenes.
        let faults: [Verification.Fault]

        init(_ adapter: String, _ finding: String, _ faults: Verification.Fault...) {
            self.adapter = adapter
            self.finding = finding
            self.faults = faults
        }
    }

    private static func search(
        _ adapter: String, faults: [Verification.Fault] = Verification.Fault.allCases, mayForget: Bool = false,
        expecting expected: LockRule? = nil
    ) async throws -> SearchRecord {
        try await withPythonAdapter("'\(Checkout.root.path)/chaos/adapters/'\(adapter)", nodes: 3) { servers, library in
            var search = LockSearch(servers: servers, library: library, prefix: "test/", runtime: LiveRuntime())
            search.faults = faults
            search.mayForget = mayForget
            search.afterFailure = .zero
            // Only the expected finding ends the search.
            search.accepted = LockRule.allCases.compactMap { FindingName($0.rawValue) }.filter { $0.rule != expected }
            return try await search.run()
        }
    }

    private static func findings(_ record: SearchRecord) -> [Violation] {
        record.judgements.flatMap(\.violations) + record.report.accepted
    }

    @Test func aRightRedlockFailsOnlyOnNodesThatForget() async throws {
        let record = try await Self.search("mistakes.py", mayForget: true)
        let failed = record.outcomes.filter { !$0.hasPassed && $0.wasReached }
        #expect(failed.map(\.scene.outage) == [.amnesia], "\(failed)")
        #expect(Self.findings(record).first?.sentence.hasPrefix("a node that restarted granted a lock") == true)
        #expect(record.outcomes.count > 60)
    }

    @Test func rightReadersSemaphoresAndWaitersLackOnlyTokens() async throws {
        let record = try await Self.search("queue_mistakes.py")
        #expect(Self.findings(record).map(\.finding) == ["no-tokens"], "\(Self.findings(record))")
        #expect(record.outcomes.allSatisfy { $0.doubt == nil })
        #expect(record.report.untested.contains("nodes 2,3, which the library never used"))
    }

    @Test func eachSceneReachesANodeThatTheNameOfTheLockChooses() async throws {
        let record = try await Self.search("lease_mistakes.py node-by-name", faults: [.pause, .kill, .lateRequests])
        #expect(record.nodes == [0, 1])
        #expect(record.outcomes.count { $0.scene.strike != nil } > 20)
        #expect(record.outcomes.filter { !$0.wasReached }.map(\.scene) == [])
    }

    @Test func leasesOwnersAndCrashesGetTheirVerdicts() async throws {
        let variants: [(String, LockRule?)] = [
            ("fixed-lease", nil), ("del-by-clock", .formerHolder), ("del-by-clock-briefly", nil),
            ("owner-is-process", .formerHolder), ("crash", nil),
        ]
        let records = try await variants.concurrentMap { variant, rule in
            var record = try await Self.search("lease_mistakes.py \(variant)", faults: [.pause], expecting: rule)
            let (outcomes, controls) = (record.outcomes, record.controls)
            record = SearchRecord(library: record.library, accepted: [FindingName("no-tokens")].compactMap(\.self))
            record.outcomes = outcomes
            record.controls = controls
            if variant == "del-by-clock-briefly" { #expect(controls.contains { $0.hasPassed }) }
            let decided = record.checklist(acceptsPartial: false).judgement("each scene was decided")
            return (record.judgements + [decided]).filter { $0.verdict != .valid }
        }
        #expect(records[0].isEmpty)
        let advice = records.map { $0.first?.violations.first?.sentence ?? "" }
        #expect(advice[1].contains("as a plain DEL does") && !advice[1].contains("GET"), "\(records[1])")
        #expect(records[2].contains { $0.guarantee.contains("former holder") && $0.verdict == .unknown })
        #expect(advice[3].contains("two owners in one process"), "\(records[3])")
        #expect(records[4].contains { $0.doubt?.contains("nobody has caught this") == true }, "\(records[4])")
    }

    /// Scenes mostly wait, so the mistakes of a group are searched at the same time.
    @Test(arguments: [
        [
            Mistake("mistakes.py refusal-deletes", "two-holders/acquire"),
            Mistake("mistakes.py plain-del", "former-holder/release"),
            Mistake("mistakes.py plain-expire", "former-holder/extend"),
        ],
        [
            Mistake("mistakes.py token-expires", "token-order"),
            Mistake("mistakes.py token-first", "token-order"),
            Mistake("mistakes.py no-fence", "lapsed-write"),
            Mistake("mistakes.py extension-at-one", "short-extension"),
        ],
        [
            Mistake("mistakes.py separate-expiry", "stuck-lock/acquire", .kill, .refuse),
            Mistake("mistakes.py every-node", "minority", .refuse),
            Mistake("mistakes.py release-stops", "kept-lock", .refuse),
        ],
        [
            Mistake("mistakes.py silence-grants", "two-holders/acquire", .refuse),
            Mistake("mistakes.py half-quorum", "two-holders/acquire", .refuse),
            Mistake("mistakes.py get-then-del", "former-holder/release", .lateRequests, .refuse),
        ],
        [
            Mistake("mistakes.py scripts-once", "free-lock", .reset),
            Mistake("queue_mistakes.py permits-stay", "stuck-lock/acquire/semaphore"),
            Mistake("queue_mistakes.py late-subscription", "missed-turn"),
        ],
        [
            Mistake("queue_mistakes.py count-then-add", "two-holders/acquire/semaphore"),
            Mistake("queue_mistakes.py reader-frees-all", "two-holders/acquire/shared"),
            Mistake("queue_mistakes.py reader-shortens", "two-holders/acquire/shared", .pause),
        ],
        [
            Mistake("queue_mistakes.py renews-all", "kept-lock/shared"),
            Mistake("queue_mistakes.py refusal-takes", "kept-lock"),
            Mistake("mistakes.py quorum-at-start", "two-holders/acquire", .refuse),
        ],
    ])
    func eachMistakeIsFound(group: [Mistake]) async throws {
        let records = try await group.concurrentMap {
            try await Self.search($0.adapter, faults: $0.faults, expecting: FindingName($0.finding)?.rule)
        }
        for (mistake, record) in zip(group, records) {
            let found = Self.findings(record)
            #expect(found.contains { $0.finding == mistake.finding }, "\(mistake.adapter): \(found)")
        }
    }
}
