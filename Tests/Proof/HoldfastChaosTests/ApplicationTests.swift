import HoldfastHistory
import HoldfastRuntime
import Testing

@testable import HoldfastAgents
@testable import HoldfastChaos
@testable import HoldfastRunCore

/// Scenarios for users' applications. clients/python/tests/frameworks/test_chaos_shop.py runs some.
@Suite struct ApplicationTests {
    private let place = CallPlace(step: 1, index: 0)

    private func journal(_ events: [RunEvent]) -> JournalReading {
        let start: [RunEvent] = [.created(RunRequest(agent: "buy", input: "")), .begun(worker: "w", opening: nil)]
        return JournalReading(
            entries: (start + events).enumerated().map { RunEntry(number: $0 + 1, at: time(0), event: $1) })
    }

    private func time(_ seconds: Int64) -> WallTime { WallTime(microseconds: seconds * 1_000_000) }

    private func question(_ reason: RunQuestion.Reason) -> RunEvent {
        .asked(place, RunQuestion(reason: reason, tool: "pay", arguments: [:]))
    }

    @Test func theFirstFileCanBeRun() throws {
        let scenario = try Scenario(yaml: Application.example, name: "x", file: "x.yml")
        #expect(scenario.application?.check == "python shop.py check" && scenario.doubts.isEmpty)
        #expect(
            scenario.plannedFaults(seed: 1).keys.sorted() == ["kill node", "kill store", "kill worker", "pause worker"])
        #expect(throws: ChaosError.self) { try scenario.check(.fenceOff) }
    }

    @Test(arguments: [
        ("{worker: a}", "[{fault: kill, on: worker, every: 1s}]", "application.check: is missing"),
        ("{worker: a, check: ' '}", "[{fault: kill, on: worker, every: 1s}]", "a command is expected"),
        ("{worker: a, check: b}", "[]", "name at least one fault"),
        ("{worker: a, check: b}", "[{fault: kill, on: worker, every: 1s, points: job.begun}]", "never comes to"),
        ("{worker: a, check: b}", "[{fault: kill, on: worker, every: 1s, points: app.a/b}]", "there is no point"),
        ("{worker: a, check: b, completed: 0.9}", "[{fault: kill, on: worker, every: 1s}]", "from 1% to 100%"),
        ("{worker: a, check: b, queues: ['a,b']}", "[{fault: kill, on: worker, every: 1s}]", "not a queue name"),
    ])
    func aScenarioThatWouldShowNothingIsRefused(application: String, faults: String, words: String) {
        let error = #expect(throws: ChaosError.self) {
            try Scenario(yaml: "about: a\napplication: \(application)\nfaults: \(faults)", name: "x", file: "x.yml")
        }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }

    @Test func aPauseFallsInsideAStepUnlessTheFileNamesAPoint() throws {
        let scenario = try Scenario(
            yaml: """
                about: a
                application: {worker: a, check: b, completed: 90%, queues: mail}
                faults:
                  - {fault: pause, on: worker, every: 1s}
                  - {fault: pause, on: worker, every: 1s, points: [any, app.seat-read]}
                  - {fault: kill, on: worker, every: 1s}
                """, name: "x", file: "x.yml")
        #expect(scenario.faults.map(\.points) == [["step.inside"], [nil, "app.seat-read"], ["aimed"]])
        #expect(scenario.application?.completing == 90)
    }

    @Test func onlyASingleStoreHasLinks() throws {
        let yaml = "about: a\napplication: {worker: a, check: b}\nfaults: [{fault: drop-replies, on: store, at: 1s}]\n"
        #expect(try Scenario(yaml: yaml, name: "x", file: "x.yml").plannedFaults(seed: 1) == ["drop-replies store": 1])
        let error = #expect(throws: ChaosError.self) {
            try Scenario(yaml: yaml + "topology: {replicas: 2}", name: "x", file: "x.yml")
        }
        #expect(error?.description.contains("bypass the store's link") == true)
    }

    @Test func pausesThatHaveMetNoLockOfOursAreNamedAsAGap() throws {
        let scenario = try Scenario(yaml: Application.example, name: "x", file: "x.yml")
        let result = ChaosResult(
            scenario, ChaosOptions(program: "holdfast"), try History([]), faults: [], isDrained: true,
            progress: WorkloadProgress(), workersStarted: 2)
        #expect(JUnitReport.text([result], []).contains("Not tested: a lease of another lock library"))
    }

    @Test func aWaitingRunIsSettledOnlyIfNothingIsDue() {
        func standing(_ events: RunEvent...) -> ApplicationCheck.Standing {
            journal(events).standing(horizon: time(100), live: ["child"], isAnyAsking: false)
        }
        #expect(standing(question(.permission)) == .asks)
        #expect(
            standing(question(.permission), .decided(place, RunDecision(.deny(reason: ""), by: "p"))) == .unfinished)
        #expect(standing(.deferred(place, .until(time(99)), attempt: 1)) == .unfinished)
        #expect(standing(.deferred(place, .until(time(101)), attempt: 1)) == .waits)
        #expect(standing(.retrying(place, at: time(5), because: "", attempt: 1)) == .unfinished)
        #expect(standing(.deferred(place, .run("child"), attempt: 1)) == .waits)
        #expect(standing(.deferred(place, .run("ended"), attempt: 1)) == .unfinished)
    }

    @Test func onlyAnAnswerAboutAnUnknownOutcomeAllowsASecondBeginning() {
        let approval = RunEvent.decided(place, RunDecision(.approve(arguments: nil), by: "p"))
        #expect(journal([question(.permission), approval]).clearances(of: place).isEmpty)
        let asked = journal([question(.unknownOutcome("")), approval])
        #expect(asked.clearances(of: place).count == 1 && asked.clearances(of: CallPlace(step: 2, index: 0)).isEmpty)
    }
}
