import Testing

@testable import HoldfastLocks

@Suite struct AdmissionRuleTests {
    private let cluster = ClusterDescriptor(id: "c", nodes: 5, maximumTTL: .seconds(10))

    private func node(
        admitted: String? = "old", prepared: String? = nil, durable: Bool = false, syncs: Bool = false,
        named: Bool = true, uptime: Duration = .seconds(1), known: Bool = true, blankSince: Duration? = .zero
    ) -> AdmissionRule.Node {
        var record = NodeRecord()
        if !known, let blankSince { record.lapse = ("new", blankSince) }
        if known {
            record.descriptor = cluster
            record.index = 2
            record.admitted = admitted
        }
        record.claim = ("new", isRecorded: true)
        record.prepared = prepared
        record.durable = durable
        if named { record.server = "holdfast-a" }
        return AdmissionRule.Node(
            record: record, index: 2, runID: "new", uptime: uptime, syncsEveryWrite: syncs,
            ownName: named ? "holdfast-a" : "")
    }

    private func judge(_ node: AdmissionRule.Node, _ highs: [Int64]) -> AdmissionRule.Verdict {
        AdmissionRule.judge(node, cluster: cluster, peers: .init(highs: highs))
    }

    @Test func theAdmittedIncarnationVotes() {
        #expect(judge(node(admitted: "new"), []) == .voting)
    }

    @Test func aRestartWithProvenDataVotesAtOnceWithTheOthersFloor() {
        #expect(judge(node(durable: true, syncs: true), []) == .admit(floor: 0))
        #expect(judge(node(durable: true, syncs: true), [4, 9, 2]) == .admit(floor: 9))
    }

    /// Its counters may have been evicted while nobody looked; its mark, in the record, says what they had reached.
    @Test func aRestartWithProvenDataIssuesNothingBelowItsOwnMark() {
        var whole = node(durable: true, syncs: true)
        whole.record.high = 12
        #expect(judge(whole, []) == .admit(floor: 12))
        #expect(judge(whole, [4, 9, 2]) == .admit(floor: 12))
        #expect(judge(whole, [4, 19, 2]) == .admit(floor: 19))
    }

    @Test func durabilityMustHaveHeldBothThenAndNow() {
        for node in [node(durable: true, syncs: false), node(durable: false, syncs: true)] {
            guard case .wait = judge(node, [1, 1, 1]) else { Issue.record("\(node) was let in"); return }
        }
    }

    /// A replica that took its primary's place has its record, but lacks its last writes.
    @Test func dataThatSeemWholeProveNothingUnlessTheServerWroteThemItself() {
        func votesAtOnce(_ change: (inout AdmissionRule.Node) -> Void) -> Bool {
            var found = node(durable: true, syncs: true)
            change(&found)
            return if case .admit = judge(found, [1, 1, 1]) { true } else { false }
        }
        #expect(votesAtOnce { _ in })
        #expect(!votesAtOnce { $0.ownName = "holdfast-b" })
        #expect(!votesAtOnce { $0.ownName = "" })
        #expect(!votesAtOnce { $0.record.server = "" }, "it was admitted without a name")
        #expect(votesAtOnce { $0.record.server = nil }, "an older client admitted it")
        #expect(
            !votesAtOnce {
                $0.record.server = nil
                $0.ownName = ""
            })
        #expect(
            votesAtOnce {
                $0.ownName = ""
                $0.neverFailsOver = true
            }, "the operator's word")
        #expect(
            !votesAtOnce {
                $0.neverFailsOver = true
                $0.syncsEveryWrite = false
            }, "what the server tells counts more")
    }

    @Test func nodesWhoseDataSeemWholeBringEachOtherBack() {
        func found(_ index: Int, high: Int64, durable: Bool = true, admitted: String = "old") -> AdmissionRule.Node {
            var found = node(admitted: admitted, durable: durable, syncs: durable, named: false, uptime: .seconds(60))
            found.index = index
            found.record.index = index
            found.record.high = high
            return found
        }
        func judge(_ nodes: [AdmissionRule.Node]) -> AdmissionRule.Verdict {
            let peers = AdmissionRule.peers(of: nodes[0], among: nodes, in: cluster)
            return AdmissionRule.judge(nodes[0], cluster: cluster, peers: peers)
        }
        let others = [found(1, high: 7), found(2, high: 3), found(3, high: 8)]
        #expect(judge([found(0, high: 9)] + others) == .admit(floor: 9))
        #expect(judge([found(0, high: 1)] + others) == .admit(floor: 8))
        guard case .wait = judge([found(0, high: 9), found(1, high: 7), found(2, high: 3)]) else {
            Issue.record("one of them may be a replica, and the two that are away have issued more")
            return
        }
        let forgetful = found(3, high: 8, durable: false)
        guard case .wait = judge([found(0, high: 9), found(1, high: 7), found(2, high: 3), forgetful]) else {
            Issue.record("one that may have forgotten tells nothing")
            return
        }
        guard case .wait = judge([forgetful, found(0, high: 9), found(1, high: 7), found(2, high: 3)]) else {
            Issue.record("who may have forgotten learns from those that vote only")
            return
        }
        let voters = [1, 2, 4].map { found($0, high: 5, admitted: "new") }
        #expect(judge([forgetful] + voters) == .admit(floor: 8))
    }

    @Test func aForgetfulNodeWaitsForItsUptimeAndForAMajorityOfOthers() {
        guard case .wait = judge(node(uptime: .seconds(10), known: false), [5, 6, 7]) else {
            Issue.record("uptime equal to the maximum TTL is not enough")
            return
        }
        guard case .wait = judge(node(uptime: .seconds(60), known: false), [5, 6]) else {
            Issue.record("two others are no majority of five")
            return
        }
        #expect(judge(node(uptime: .seconds(60), known: false), [5, 7, 6]) == .admit(floor: 7))
    }

    @Test func aFlushedNodeWaitsFromWhenItWasNoticedHoweverLongItHasBeenUp() {
        let up = Duration.seconds(100_000)
        #expect(judge(node(uptime: up, known: false, blankSince: nil), [5, 6, 7]) == .notice)
        guard case .wait = judge(node(uptime: up, known: false, blankSince: up - .seconds(9)), [5, 6, 7]) else {
            Issue.record("FLUSHALL forgets without a restart")
            return
        }
        #expect(judge(node(uptime: up, known: false, blankSince: up - .seconds(60)), [5, 6, 7]) == .admit(floor: 7))
        var restarted = node(uptime: .seconds(60), known: false)
        restarted.record.lapse = ("old", .zero)
        #expect(judge(restarted, [5, 6, 7]) == .notice, "noticed in another incarnation")
    }

    @Test func aServerThatIsListedTwiceIsOneVoter() {
        var node = node(admitted: "new")
        #expect(AdmissionRule.votes(node, in: cluster))
        node.index = 3
        #expect(!AdmissionRule.votes(node, in: cluster), "its second listing")
        node.index = 2
        node.runID = "newer"
        #expect(!AdmissionRule.votes(node, in: cluster))
    }

    @Test func aPreparedIncarnationThatWasRestartedIsTreatedAsForgetful() {
        #expect(judge(node(admitted: nil, prepared: "new"), []) == .admit(floor: 0))
        guard case .wait = judge(node(admitted: nil, prepared: "old"), []) else {
            Issue.record("init wrote the record in another incarnation")
            return
        }
    }

    @Test func othersClustersSizesAndPlacesAreForeign() {
        var other = node()
        other.record.descriptor?.id = "d"
        guard case .foreign = judge(other, []) else { Issue.record("another cluster's node"); return }
        var smaller = node()
        smaller.record.descriptor?.nodes = 3
        guard case .foreign = judge(smaller, []) else { Issue.record("another size"); return }
        var moved = node()
        moved.record.index = 1
        guard case .foreign = judge(moved, []) else { Issue.record("another place"); return }
    }
}
