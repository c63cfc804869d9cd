import ArgumentParser
import Foundation
@testable import HoldfastCommands
import HoldfastCluster
import HoldfastRedis
import TestWorld
import Testing

@Suite("What commands write")
struct TerminalTests {
    @Test func textOfOthersCannotSteerTheTerminal() {
        #expect("caf\u{e9}\tok\n".visible == "caf\u{e9}\tok\n")
        #expect("\u{1B}[2Jgone\u{7}\u{9B}1A\u{202E}".visible == #"\u{1b}[2Jgone\u{7}\u{9b}1A\u{202e}"#)
        #expect((try? Output.compact(["\u{1B}\u{9B}é\u{202E}"])) == #"["\u001b\u009bé\u202e"]"#)
    }

    @Test func tablesAlign() {
        var table = Table(["NAME", "PID"], right: [1])
        table.add(["node-1", "7"])
        table.add(["n", Table.Cell("12345", .red)])
        #expect(table.lines(.off) == ["NAME      PID", "node-1      7", "n       12345"])
        #expect(table.lines(Palette(isOn: true))[2] == "n       \u{1B}[31m12345\u{1B}[0m")
    }

    @Test func tablesFitNarrowTerminals() {
        var table = Table(["QUEUE", "QUEUED", "FAILED", "CALL", ""], right: [1, 2])
        table.add(["mail", "7", "12", "a long text that may wrap", ""])
        table.add(["漢字", "1", "1", "f()", "paused"])
        var palette = Palette.off
        palette.columns = 24
        #expect(
            table.lines(palette) == [
                "QUEUE  QUEUED  FAILED", "  CALL", "mail        7      12", "  a long text that may wrap",
                "漢字        1       1", "  f()", "  paused",
            ])
        palette.columns = 200
        #expect(table.lines(palette) == table.lines(.off))
    }

    /// Terminals draw some characters twice as wide as others.
    @Test func tablesAlignInAnyScript() {
        #expect(["Zoë", "キュー", "한국", "👩‍💻", "❤️", "ｱ", "—"].map(\.columns) == [3, 6, 4, 2, 2, 1, 1])
        var table = Table(["QUEUE", "JOBS"], right: [1])
        table.add(["漢字", "7"])
        table.add(["mail", "12"])
        #expect(table.lines(.off) == ["QUEUE  JOBS", "漢字      7", "mail     12"])
    }

    @Test func coloursAreForTerminalsThatWantThem() throws {
        #expect(Palette(isTerminal: true) { _ in nil }.isOn)
        #expect(Palette(isTerminal: true) { ["NO_COLOR": ""][$0] }.isOn)
        #expect(!Palette(isTerminal: true) { ["NO_COLOR": "1"][$0] }.isOn)
        #expect(!Palette(isTerminal: true) { ["TERM": "dumb"][$0] }.isOn)
        #expect(!Palette(isTerminal: false) { _ in nil }.isOn)
        #expect(!Palette(for: try TemporaryFile().output).isOn)
    }

    @Test func liveLinesReplaceEachOther() throws {
        let file = try TemporaryFile()
        let view = LiveView(file.output, isLive: true)
        try view.show(["a", "b"])
        try view.show(["c"])
        try view.note("stays")
        try view.show(["d"])
        try view.clear()
        let (up, upTwo) = ("\u{1B}[1A\u{1B}[J", "\u{1B}[2A\u{1B}[J")
        #expect(try file.text() == "a\nb\n\(upTwo)c\n\(up)stays\nd\n\(up)")
    }

    /// Lines that wrap or have left the screen could not be replaced.
    @Test func liveLinesFitTheTerminal() throws {
        let file = try TemporaryFile()
        let view = LiveView(file.output, isLive: true) { TerminalSize(lines: 4, columns: 14) }
        try view.show(["a queue, 12 jobs", "\u{1B}[31m漢字キュー\u{1B}[0m: 12", "c", "d"])
        #expect(try file.text() == "a queue, 12 j…\n\u{1B}[31m漢字キュー\u{1B}[0m: 12\n… and 2 more …\n")
        #expect("\u{1B}[31m漢字キュー\u{1B}[0m".cut(to: 6) == "\u{1B}[31m漢字…\u{1B}[0m")
    }

    @Test func elsewhereLinesArePlain() throws {
        let file = try TemporaryFile()
        let view = LiveView(file.output)
        try view.show(["a", "b"])
        try view.show(["c"], plain: "at 1 s")
        try view.note("stays")
        try view.clear()
        #expect(try file.text() == "at 1 s\nstays\n")
    }

    @Test func aClosedReaderEndsOnlyEndlessOutput() {
        var ends: [Int32] = [0, 0]
        #expect(pipe(&ends) == 0)
        defer { close(ends[1]) }
        close(ends[0])
        // Ignored as in the command line itself; the write then fails.
        signal(SIGPIPE, SIG_IGN)
        #expect(throws: ClosedOutput.self) { try Output(descriptor: ends[1], endsWithReader: true).line("unheard") }
        #expect(throws: Never.self) { try Output(descriptor: ends[1]).line("unheard") }
    }

    /// A script must not take a part of the output for all of it.
    @Test func aFullDiskIsAFailure() throws {
        let full = open("/dev/full", O_WRONLY)
        defer { close(full) }
        let error = #expect(throws: OutputFailure.self) { try Output(descriptor: full).line("no room") }
        #expect(error?.description == "the output cannot be written: No space left on device")
    }

    @Test func errorsBecomeOneSentenceAndAStatus() {
        #expect(Ending.of(CommandFailure("no")) == Ending(code: .failed, complaint: "holdfast: no"))
        #expect(Ending.of(CancellationError()).code == .interrupted)
        #expect(Ending.of(ClosedOutput()) == Ending(code: .ok))
        #expect(Ending.of(ClusterError.noCluster(path: "/x")).code == .unavailable)
        #expect(Ending.of(ValidationError("wrong")).code == .usage)
        #expect(Ending.of(ArgumentParser.ExitCode(7)).code.rawValue == 7)
        #expect(Ending.of(RedisError(.unreachable, .notSent, "no route")).code == .unavailable)
    }
}

/// A file to write to and read back.
final class TemporaryFile {
    private let directory: TemporaryDirectory
    let output: Output

    init() throws {
        directory = try TemporaryDirectory()
        output = Output(descriptor: open(directory.path + "/file", O_WRONLY | O_CREAT, 0o600))
    }

    deinit {
        close(output.descriptor)
        directory.remove()
    }

    var path: String { directory.path + "/file" }

    func text() throws -> String { try String(contentsOfFile: path, encoding: .utf8) }
}
