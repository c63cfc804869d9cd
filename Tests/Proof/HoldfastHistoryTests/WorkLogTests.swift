import HoldfastHistory
import Testing

/// What faults have done to an application's jobs: the coverage, the verdict and the story.
@Suite struct WorkLogTests {
    private typealias Note = (client: String, f: String, value: HistoryValue)

    private let serving: Note = ("w1", "serving", ["holdfast", 3000])
    private let kill: Note = ("chaos", "fault", [1, "kill", "w1", "SIGKILL"])

    private func history(_ notes: [Note]) throws -> History {
        try History(
            notes.enumerated().map { second, note in
                HistoryEvent(
                    time: Int64(second) * 1_000_000_000, process: note.f == "fault" ? .nemesis : .witness, type: .info,
                    f: note.f, value: note.value, client: note.client)
            })
    }

    private func kills(_ notes: [Note]) throws -> Judgement? {
        ApplicationCheck.judge(try history(notes)).first { $0.guarantee == ApplicationCheck.repetition }
    }

    @Test func aJobIsOpaqueUntilAProbeHasLookedIntoIt() throws {
        let history = try history([
            serving, ("w1", "working", ["a", "pay", "job", ""]), ("w1", "worked", ["a"]),
            ("w1", "working", ["b", "mail", "job", ""]), ("w1", "passed", ["b", ["sent"], 7]), ("w1", "worked", ["b"]),
        ])
        #expect(WorkLog(history).opaqueJobs == ["pay"])
    }

    @Test func aFailedCheckTellsTheStoryOfTheJobThatItNames() throws {
        let history = try history([
            serving, ("w1", "working", ["a", "pay", "job", "'order-1'"]),
            ("w1", "working", ["b", "pay", "job", "'order-2'"]),
            ("w1", "reached", ["o", "b", "shop.py:3 in pay", "shop.py:3 in pay", 7]), kill,
            ("chaos", "aimed", ["o", 1]), ("w2", "working", ["b", "pay", "job", "'order-2'"]),
            ("w2", "passed", ["b", ["shop.py:9 in pay"]]), ("w2", "worked", ["b"]),
            ("w2", "working", ["c", "mail", "job", ""]), ("w2", "worked", ["c"]),
            ("chaos", "checked", ["check", 1, ["order-2 was paid twice."]]),
        ])
        #expect(
            ApplicationCheck.judge(history).first?.violations.first?.story == [
                "the job b, pay('order-2')", "  2.0 s: w1 began execution 1",
                "  4.0 s: w1 was killed at shop.py:3 in pay", "  6.0 s: w2 began execution 2",
                "  8.0 s: w2 ended execution 2",
            ])
        let coverage = WorkLog(history).coverage
        #expect(
            coverage.map(\.cells) == [["mail", "1", "0", "0", "0", "0 of 1"], ["pay", "3", "2", "0", "1", "1 of 2"]])
        #expect(coverage.map(\.gap) == ["mail, which no fault has interrupted", nil])
    }

    @Test(arguments: [true, false]) func aPauseTestsItsPlaceOnlyBesideARepetition(isRepeatedInTime: Bool) throws {
        let place = "shop.py:3 in pay"
        let pause: [Note] = [
            serving, ("w1", "working", ["a", "pay", "job", ""]),
            ("w1", "reached", ["o", "a", .text(place), .text(place), 7]),
            ("chaos", "fault", [1, "pause", "w1", "SIGSTOP"]), ("chaos", "aimed", ["o", 1]),
        ]
        let repetition: [Note] = [("w2", "working", ["a", "pay", "job", ""]), ("w2", "worked", ["a"])]
        let end: [Note] = [("w1", "worked", ["a"])]
        let log = WorkLog(try history(pause + (isRepeatedInTime ? repetition + end : end + repetition)))
        #expect(log.coverage.map(\.placesNotPaused) == [isRepeatedInTime ? [] : [place]])
    }

    @Test func aCountInAComplaintNamesNoJob() throws {
        let history = try history([
            serving, ("w1", "working", ["a", "mail", "job", "id=2"]), ("w1", "working", ["b", "mail", "job", "id=26"]),
            kill, ("chaos", "checked", ["check", 1, ["mail 26 was sent 2 times"]]),
        ])
        #expect(ApplicationCheck.judge(history).first?.violations.first?.work == ["b"])
    }

    @Test func aKillBetweenTwoJobsGivesNoVerdict() throws {
        let job: [Note] = [("w1", "working", ["a", "pay", "job", ""]), ("w1", "worked", ["a"])]
        #expect(try kills([serving] + job + [kill])?.verdict == .unknown)
        #expect(try kills([serving, job[0], kill, ("w2", "working", job[0].value)])?.verdict == .valid)
    }

    @Test func aKilledJobThatWasNotRepeatedNeverHolds() throws {
        let killed: [Note] = [serving, ("w1", "working", ["a", "pay", "job", ""]), kill]
        #expect(try kills(killed)?.verdict == .unknown)
        #expect(try kills(killed + [("chaos", "at-most-once", ["a"])])?.verdict == .valid)
    }

    @Test func aCheckThatFailsBeforeTheJobsHaveEndedBlamesNobody() throws {
        let history = try history([("chaos", "backlog", [3]), ("chaos", "checked", ["check", 1, ["7 is unpaid"]])])
        #expect(ApplicationCheck.judge(history).first?.verdict == .unknown)
    }

    @Test(arguments: [true, false]) func thePlacesOfAStartNeedNoFault(forks: Bool) throws {
        func job(_ number: Int64, _ places: HistoryValue) -> [Note] {
            let id = HistoryValue.text("\(number)")
            return [
                ("w1", "working", [id, "pay", "job", ""]), ("w1", "passed", [id, places, .number(forks ? number : 0)]),
                ("w1", "worked", [id]),
            ]
        }
        func places(_ notes: [Note]) throws -> Set<String> {
            Set(WorkLog(try history(notes)).places.filter { !$0.isEnd }.map(\.name))
        }
        let first = job(1, ["connect", "charge"])
        #expect(try places(first) == ["connect", "charge"])
        let usual = first + job(2, ["charge"]) + job(3, ["charge", "rare"])
        #expect(try places(usual) == ["charge", "rare"])
        let outage: [Note] = [("chaos", "fault", [1, "kill", "store-1", ""])] + job(4, ["rollback"])
        #expect(try places(usual + outage + job(5, ["rollback"])) == ["charge", "rare"])
    }

    @Test func crashesAreToldWithTheirLastWords() throws {
        let crash: Note = ("chaos", "crashed", ["load", "exit status 1", ["KeyError: 'url'"]])
        #expect(
            ApplicationCheck.crashes(in: try history([crash, crash])) == [
                "The load has crashed (exit status 1), the first of 2 crashes. It wrote last: KeyError: 'url'"
            ])
    }

    @Test func killsOfWorkersWithoutProbesAreNotJudged() throws {
        #expect(try kills([kill]) == nil)
    }

    @Test func aJobIsLostOnlyIfItDoesNotBeginAgain() throws {
        let job: HistoryValue = ["a", "pay", "job", "", "It has no retry"]
        let killed: [Note] = [serving, ("w1", "working", job), kill]
        #expect(
            try kills(killed)?.violations.first?.sentence == "a job of pay was lost with its worker. It has no retry")
        #expect(try kills(killed + [("w2", "working", job)])?.verdict == .valid)
    }
}
