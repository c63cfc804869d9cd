import HoldfastRuntime
import Testing

@testable import HoldfastRedis

/// The partition has the slot 5.
@Suite struct SplitPartitionTests {
    private let a = RedisAddress.tcp(host: "10.0.0.1", port: 7000)
    private let b = RedisAddress.tcp(host: "10.0.0.2", port: 7000)
    private let x = "x 10.0.0.1:7000@1 master - 0 0 1 connected 0-9"
    private let y = "y 10.0.0.2:7000@1 master - 0 0 2 connected 10-19"
    private let start = LiveRuntime().now

    private func topology(owner: String, _ lines: String...) -> SplitSurvey.Topology {
        let nodes = ClusterNode.list(lines.joined(separator: "\n"), asked: a)
        return SplitSurvey.Topology(nodes: nodes, owners: [5: nodes.first { $0.id == owner }!])
    }

    /// - Parameter answers: By primary. A shard that is left out does not answer.
    private func holders(
        _ survey: inout SplitSurvey, _ topology: SplitSurvey.Topology, _ answers: [String: Set<Int>]
    ) -> [Int: RedisAddress] {
        survey.record(SplitSurvey.questions(topology).map { (question: $0, slots: answers[$0.primary.id]) })
    }

    @Test func openSlotsAreRead() {
        #expect(ClusterNode.list(x + " [5->-y] [12-<-y]", asked: a).first?.openSlots == [5, 12])
    }

    @Test func allShardsButTheOwnersAreAsked() {
        let replica = "r 10.0.0.3:7000@1 slave x 0 0 1 connected"
        let empty = "z 10.0.0.4:7000@1 master - 0 0 0 connected"
        for owner in ["x", "r"] {
            #expect(
                SplitSurvey.questions(topology(owner: owner, x, y, replica, empty)).map(\.primary.id) == ["y", "z"])
        }
    }

    @Test func theLastAnswerOfASilentShardStands() {
        var survey = SplitSurvey()
        let both = topology(owner: "x", x, y)
        #expect(holders(&survey, both, [:]) == [:])
        #expect(holders(&survey, both, ["y": [5]]) == [5: b])
        #expect(holders(&survey, both, [:]) == [5: b])
        #expect(holders(&survey, both, [:]) == [5: b])
        #expect(holders(&survey, both, ["y": []]) == [:])
    }

    @Test func aReplacedPrimaryDoesNotStopThePartitionForEver() {
        var survey = SplitSurvey()
        #expect(holders(&survey, topology(owner: "x", x, y), ["y": [5]]) == [5: b])
        let replaced = topology(
            owner: "x", x, "y 10.0.0.2:7000@1 master,fail - 0 0 2 disconnected",
            "r 10.0.0.3:7000@1 master - 0 0 3 connected 10-19")
        #expect(holders(&survey, replaced, ["r": []]) == [:])
    }

    @Test func onlyARecentSurveyOfThisOwnerCounts() {
        let (splits, both) = (SplitGuard(), topology(owner: "x", x, y))
        let later = start.advanced(by: .seconds(1))
        #expect(splits.verdict(5, on: a, at: start) == .unknown)
        splits.record([:], in: both, began: start)
        #expect(splits.verdict(5, on: a, at: later) == .whole)
        #expect(splits.verdict(5, on: b, at: later) == .unknown)
        #expect(splits.verdict(5, on: a, at: start.advanced(by: SplitGuard.validity)) == .unknown)
        splits.record([5: b], in: both, began: start)
        #expect(splits.verdict(5, on: a, at: later) == .split(b))
    }

    @Test func aSurveyThatBeganBeforeACommandWasTurnedAwayDoesNotCount() {
        let (splits, both) = (SplitGuard(), topology(owner: "x", x, y))
        let later = start.advanced(by: .seconds(1))
        splits.turnedAway(5, at: start.advanced(by: .milliseconds(1)))
        splits.record([:], in: both, began: start)
        #expect(splits.verdict(5, on: a, at: later) == .unknown)
        splits.record([:], in: both, began: later)
        #expect(splits.verdict(5, on: a, at: later) == .whole)
    }

    @Test func aGuardRestsOnlyWhileNobodyNeedsASurveyAndNothingIsSplit() {
        let (splits, both) = (SplitGuard(), topology(owner: "x", x, y))
        splits.record([5: b], in: both, began: start)
        #expect(!splits.rest())
        for need in [splits.keepAwake, { splits.turnedAway(6, at: start) }, { splits.update(both) }] {
            splits.record([:], in: both, began: start)
            need()
            #expect(!splits.rest() && splits.verdict(5, on: a, at: start) == .whole)
            #expect(splits.rest() && splits.verdict(5, on: a, at: start) == .resting)
        }
        // Only a new survey ends the rest.
        splits.keepAwake()
        #expect(splits.rest() && splits.verdict(5, on: b, at: start) == .unknown)
        splits.turnedAway(5, at: start)
        #expect(splits.verdict(5, on: a, at: start) == .unknown)
    }

    @Test func aBatchIsTolerantOnlyIfEachOfItsCommandsIs() {
        var outbox = Outbox(maximumOutstanding: 10, maximumBytes: 100)
        let seen = [true, false, true].map { isTolerant in
            _ = outbox.append([1], suffix: nil, .nobody, isSplitTolerant: isTolerant)
            return outbox.isSplitTolerant
        }
        #expect(seen == [true, false, false])
    }

    @Test func commandsAreNotHeldForEver() throws {
        let configuration = RedisConfiguration(partition: RedisPartition(nodes: [a]))
        var gate = try #require(SplitGate(SplitGuard(), configuration))
        let actions = [start, start.advanced(by: configuration.commandTimeout)].map {
            gate.action(at: $0, isTolerant: false)
        }
        guard case .hold = actions[0], case .refuse(let error) = actions[1] else {
            Issue.record("\(actions)")
            return
        }
        #expect(error.outcome == .notSent && error.isPassing)
    }
}
