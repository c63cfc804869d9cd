import Foundation
import HoldfastJobs
import TestWorld
import Testing

@testable import HoldfastCommands

@Suite struct CronFileTests {
    private func read(_ text: String, _ encoding: String.Encoding = .utf8) throws -> CronFile {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        let path = directory.path + "/cron"
        try #require(text.data(using: encoding)).write(to: URL(filePath: path))
        return try CronFile(path: path)
    }

    private func failure(_ text: String) throws -> String {
        try #require(#expect(throws: CommandFailure.self) { try read(text) }).sentence
    }

    @Test(arguments: [String.Encoding.utf8, .utf16]) func readsLinesAsPeopleWriteThem(_ encoding: String.Encoding)
        throws
    {
        let entries = try read(
            """
            # What runs when\r
            \r
            0 3 * * *  nightly reports tasks.build 2026 -7 --retries 3\r
              CRON_TZ="Europe/Berlin"
            */5 8-17 * * mon-fri\tping default tasks.ping '"größer"' --kwargs '{"a": 1}'
            @daily daily q f
            @every 15m often q f --zone Asia/Tokyo
            """, encoding
        ).entries
        #expect(entries.map(\.name) == ["nightly", "ping", "daily", "often"])
        #expect(entries.map(\.schedule.zone) == ["GMT", "Europe/Berlin", "Europe/Berlin", "Asia/Tokyo"])
        #expect(entries[0].schedule.description == "0 3 * * *" && entries[0].job.options.retry?.maximum == 3)
        #expect(entries[0].job.payload.summary == "tasks.build(2026, -7)")
        #expect(entries[1].job.payload.summary == #"tasks.ping("größer", a=1)"#)
    }

    @Test(arguments: [
        ("0 3 * * * nightly reports", "line 1: a schedule, a name, a queue and a function"),
        ("\n61 * * * * a q f", "line 2: \"61\" is not a minute"),
        ("0 3 * * * a q f x", "line 1: the argument x is not"),
        ("@daily a q f\n@daily a q f", "line 2: the name a occurs twice"), ("@daily a q f --retry 2", "--retry"),
        ("CRON_TZ=BST\n@daily a q f", "BST"), ("@daily a q f 'x", "quote is not closed"),
        ("\nCRON_TZ=Mars/Base", "line 2"), ("TZ=Europe/Berlin", "write CRON_TZ=Europe/Berlin"),
        ("0 0 3 * * * nightly reports tasks.build", "leave out the seconds"),
        ("0 0 3 * * ? 2027 a q t.f", "leave out the seconds"), ("@every 1h 30m q t.f", "a name, a queue"),
        ("0 9 * * mon, wed n q f.g", "remove the one beside mon,"), ("0 9 * * 1 - 5 n q f.g", "the one beside -"),
        ("'0 9 * * *' a q f\n\u{FEFF}0 9 * * * a q f", "line 2: the name a occurs twice"),
        ("@daily a q f --dir other", "all entries go to one store"),
        ("0 3 * * * root cd /srv && make", "not a command"),
    ])
    func namesTheLineThatIsWrong(_ text: String, _ reason: String) throws {
        let failure = try failure(text)
        #expect(failure.contains(reason), "\(failure)")
    }

    @Test func commentsMayFollowALine() throws {
        let entries = try read("CRON_TZ=Europe/Berlin # ours\n0 3 * * 5#2 a q f '\"# 1\"' # Ann's report\n").entries
        #expect(entries.map { "\($0.schedule) \($0.schedule.zone)" } == ["0 3 * * 5#2 Europe/Berlin"])
        #expect(try failure("MAILTO=ann\n").contains("the only variable"))
    }

    @Test func anEndlessFileIsRefused() {
        let failure = #expect(throws: CommandFailure.self) { try CronFile(path: "/dev/zero") }
        #expect(failure?.sentence.contains("128 MiB") == true)
    }

    @Test func theZoneIsNoArgumentOfTheJob() throws {
        let entry = try #require(try read("CRON_TZ=Asia/Tokyo\n@daily a q f -- -7").entries.first)
        #expect(entry.schedule.zone == "Asia/Tokyo" && entry.job.payload.summary == "f(-7)")
    }

    @Test func anIntervalMayHaveSeveralWords() throws {
        let entries = try read("@every 1h 30m a q f 1 2 3\n@every 90m b q f").entries
        #expect(entries.map(\.name) == ["a", "b"] && entries[0].schedule == entries[1].schedule)
        #expect(try failure("0 3 * * * reports tasks.build 2026").contains("a word before it is missing"))
    }
}
