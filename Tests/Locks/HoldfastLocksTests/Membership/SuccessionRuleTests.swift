import HoldfastRuntime
import Testing

@testable import HoldfastLocks

@Suite struct SuccessionRuleTests {
    private let cluster = ClusterDescriptor(id: "c", nodes: 3, maximumTTL: .seconds(10))
    private let first = ServerID(after: .original, former: nil, runtime: LiveRuntime())

    /// A server that has been up for a minute.
    private func node(
        _ place: Int, votes: Bool = true, durable: Bool = false, knows: [Int: ServerID] = [:]
    ) -> AdmissionRule.Node {
        var members = Membership()
        for (place, server) in knows { members[place] = server }
        var record = NodeRecord()
        record.descriptor = cluster
        record.index = place
        record.admitted = votes ? "now" : "before"
        record.durable = durable
        record.membersText = members.text
        return AdmissionRule.Node(
            record: record, index: place, runID: "now", uptime: .seconds(60), syncsEveryWrite: durable)
    }

    private func judge(_ nodes: AdmissionRule.Node...) -> AdmissionRule.Verdict {
        AdmissionRule.judge(
            nodes[0], cluster: cluster, peers: AdmissionRule.peers(of: nodes[0], among: nodes, in: cluster))
    }

    @Test func aRestartedServerClaimsIsRecordedAndOnlyThenWaits() {
        #expect(judge(node(0, votes: false), node(1), node(2)) == .succeed(.claim))
        var claimed = node(0, votes: false, knows: [0: first])
        claimed.record.claim = ("now", isRecorded: false)
        #expect(judge(claimed, node(1, knows: [0: first]), node(2)) == .succeed(.record))
        #expect(
            judge(claimed, node(1, knows: [0: first]), node(2, knows: [0: first]))
                == .succeed(.beginWait(waited: .zero)))
    }

    @Test func theTimeInWhichNoOtherNodeHasVotedCountsAsWaited() {
        var claimed = node(0, votes: false, durable: true, knows: [0: first])
        claimed.record.claim = ("now", isRecorded: false)
        let restarted = [1, 2].map { node($0, votes: false, durable: true, knows: [0: first]) }
        #expect(judge(claimed, restarted[0], restarted[1]) == .succeed(.beginWait(waited: .seconds(59))))
        #expect(judge(claimed, restarted[0], node(2, knows: [0: first])) == .succeed(.beginWait(waited: .zero)))
    }

    @Test func wholeDataDoNotExcuseAnIdentityThatNobodyKnows() {
        var whole = node(0, votes: false, durable: true, knows: [0: first])
        whole.neverFailsOver = true
        whole.record.claim = ("now", isRecorded: false)
        #expect(judge(whole, node(1), node(2)) == .succeed(.record))
        whole.record.claim = ("now", isRecorded: true)
        #expect(judge(whole, node(1), node(2)) == .admit(floor: 0))
    }

    @Test func aRestartStaysBelowEverySuccessor() {
        var restarted = first
        for _ in 1...1000 {
            let next = ServerID(restarting: restarted, runtime: LiveRuntime())
            #expect(restarted < next && next.lineage == first.lineage)
            restarted = next
        }
        #expect(restarted < ServerID(after: first, former: nil, runtime: LiveRuntime()))
    }

    @Test func aSupersededServerIsNoWitness() {
        guard case .wait = judge(node(0, votes: false), node(1, knows: [2: first]), node(2)) else {
            Issue.record("only one witness is left")
            return
        }
    }

    @Test func onlyAServerOfTheSameLineageClaimsAgain() {
        let again = ServerID(after: first, former: first, runtime: LiveRuntime())
        let others = [1, 2].map { node($0, knows: [0: again]) }
        #expect(first < again)
        #expect(judge(node(0, votes: false, knows: [0: first]), others[0], others[1]) == .succeed(.claim))
        #expect(judge(node(0, knows: [0: first]), others[0], others[1]) == .superseded)
        #expect(judge(node(0, votes: false), others[0], others[1]) == .superseded)
    }
}
