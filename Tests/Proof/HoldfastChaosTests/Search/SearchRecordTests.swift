import HoldfastHistory
import Testing

@testable import HoldfastChaos

/// A release has sent a second command in a race, but not in the scene with a pause.
struct SearchRecordTests {
    private let release = Situation(.release, .own)

    private func outcome(_ scene: Scene, _ ending: ScenePlay.Ending = .passed, commands: Int) -> ScenePlay.Outcome {
        let sent = (0..<commands).map { ScenePlan.Command(node: 0, ordinal: $0, name: "EVALSHA") }
        return ScenePlay.Outcome(scene: scene, ending: ending, story: [], commands: sent, nodes: [0])
    }

    private func record(lastControl: ScenePlay.Outcome) -> SearchRecord {
        let second = Scene.Point(node: 0, ordinal: 1, direction: .request)
        var record = SearchRecord(library: LockLibrary(AdapterReply.Answer()), accepted: [])
        record.outcomes = [
            outcome(Scene(release), commands: 2),
            outcome(Scene(release, Scene.Strike(point: second, disturbance: .race)), commands: 2),
            outcome(Scene(release, Scene.Strike(point: second, disturbance: .pause)), .unreached, commands: 1),
        ]
        record.controls = [outcome(Scene(release), commands: 2), lastControl]
        return record
    }

    @Test func anOccasionalCommandIsOnlyListedAsUntested() {
        let record = record(lastControl: outcome(Scene(release), commands: 1))
        #expect(record.judgements.allSatisfy { $0.verdict == .valid })
        #expect(record.report.untested.contains { $0.hasPrefix("1 of the scenes") })
    }

    @Test func theRuleIsUndecidedUntilTheSameOperationPassesWithoutTheCommand() {
        for control in [
            outcome(Scene(release), commands: 2),
            outcome(Scene(release), .inconclusive("the adapter did not answer"), commands: 0),
            outcome(Scene(Situation(.acquire, .free)), commands: 1),
        ] {
            #expect(record(lastControl: control).judgements.contains { $0.verdict == .unknown })
        }
    }

    @Test func aBreachInAControlIsAFinding() {
        let broken = outcome(Scene(release), .breach(Breach(.keptLock, "B is refused")), commands: 1)
        #expect(record(lastControl: broken).judgements.flatMap(\.violations).map(\.finding) == ["kept-lock"])
    }
}
