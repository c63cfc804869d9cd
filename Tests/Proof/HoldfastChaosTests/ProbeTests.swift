import Checkout
import Foundation
import HoldfastCluster
import HoldfastHistory
import HoldfastRuntime
import TestTags
import Testing

@testable import HoldfastChaos

/// Each probe against a small lock with its mistake, and against the same lock without it.
@Suite(.serialized, .timeLimit(.minutes(4)), .tags(.slowPeers)) struct ProbeTests {
    private func judge(
        _ probes: [Probe], _ mistake: String, fsync: AppendFsync = .always
    ) async throws -> [Judgement] {
        let repository = Checkout.root.path
        let environment = ProcessInfo.processInfo.environment["HOLDFAST_RQ_VENV"] ?? repository + "/.build/rq-venv"
        return try await withTemporaryCluster(nodes: 3, nodeFsync: fsync) { cluster in
            try await ProbeRun(
                adapter: "'\(environment)/bin/python' '\(repository)/chaos/adapters/mistakes.py' \(mistake)",
                library: .init(name: mistake, issuesTokens: true, extends: true), nodes: cluster.nodeURLs,
                store: cluster.storeURLs[0], directory: cluster.stores[0].directory, runtime: LiveRuntime()
            ) { _ in }.judge(probes)
        }
    }

    @Test func aRightLockPassesAll() async throws {
        let judgements = try await judge(Probe.allCases, "")
        #expect(judgements.map(\.verdict) == Probe.allCases.map { _ in .valid }, "\(judgements)")
    }

    @Test(arguments: [
        ("refusal-deletes", Probe.contention, LockMistake.grantsHeldLock),
        ("plain-del", .lateRelease, .releaseWithoutCompare), ("plain-expire", .lateExtension, .extensionWithoutCompare),
        ("token-expires", .lapsedWrite, .tokenDoesNotGrow), ("no-fence", .lapsedWrite, .fenceIgnoresToken),
        ("separate-expiry", .lostReply, .lockNeverExpires), ("silence-grants", .lostReply, .lostReplyGrants),
        ("half-quorum", .minority, .minorityGrants), ("scripts-once", .restart, .restartBreaksClient),
    ])
    func aMistakeIsFoundAndNamed(name: String, probe: Probe, mistake: LockMistake) async throws {
        let judgement = try #require(try await judge([probe], name).first)
        #expect(judgement.verdict == .invalid && judgement.violations.map(\.sentence) == [mistake.sentence])
    }

    @Test func aRedlockIsUnsafeOnNodesThatMayForget() async throws {
        let judgements = try await judge([.restart], "", fsync: .everySecond)
        #expect(judgements.flatMap(\.violations).map(\.sentence) == [LockMistake.restartForgets.sentence])
    }

    @Test func aProbeNeedsItsFaultAndItsFeature() {
        let plain = Verification.Library(name: "plain", issuesTokens: false)
        #expect(
            Probe.allCases.filter { $0.applies(to: plain, nodes: 3, faults: [.kill]) } == [.contention, .lateRelease])
        let others = Probe.allCases.filter { !$0.applies(to: plain, nodes: 1, faults: Verification.Fault.allCases) }
        #expect(others == [.lateExtension, .minority])
    }
}
