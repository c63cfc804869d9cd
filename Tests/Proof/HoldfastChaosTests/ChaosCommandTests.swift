import Foundation
import HoldfastHistory
import HoldfastProcess
import TestTags
import Testing

@testable import HoldfastChaos

/// Scenarios as their users run them: the real program, real processes, real harm.
@Suite(.serialized, .lane(.heavy)) struct ChaosCommandTests {
    private func run(
        _ name: String, _ directory: String, _ more: [String] = []
    ) async throws -> (status: HoldfastProcess.ExitStatus, summary: BatterySummary) {
        let report = directory + "/report"
        let (status, output, errors) = try await ChaosProgram.run(
            ["chaos", "run", ChaosProgram.scenario(name), "--json", "--report", report] + more, scratch: directory)
        let summary = try #require(try? JSONDecoder().decode(BatterySummary.self, from: output), "\(errors)")
        return (status, summary)
    }

    private func complaints(_ summary: BatterySummary) -> String {
        summary.results.flatMap(\.judgements).filter { $0.verdict != .valid }
            .map { "\($0.guarantee): \($0.doubt ?? $0.violations.first?.sentence ?? "")" }.joined(separator: "; ")
    }

    /// What must happen sometimes is asked of batteries, not of one short run.
    @Test(.timeLimit(.minutes(3)), arguments: ["network", "disks", "strangers", "jobs"])
    func guaranteesHoldAndTheReportIsWhole(name: String) async throws {
        try await ChaosProgram.withDirectory { directory in
            let (_, summary) = try await run(name, directory, ["--seconds", "8"])
            let result = try #require(summary.results.first)
            #expect(result.verdict == .valid, "\(complaints(summary))")
            #expect(!result.faults.isEmpty && result.faults.allSatisfy { $0.confirmed > 0 }, "\(result.faults)")
            let report = "\(directory)/report/\(name)-1"
            for file in ["results.json", "history.jsonl", "junit.xml", "report.html", "scenario.yml"] {
                #expect(FileManager.default.fileExists(atPath: "\(report)/\(file)"), "\(file)")
            }
            // Judged again by whoever receives it, it comes to the same.
            let again = try await ChaosProgram.run(["chaos", "report", report, "--json"], scratch: directory)
            #expect(again.status == .exited(0))
            #expect(try JSONDecoder().decode(ChaosResult.self, from: again.output).judgements == result.judgements)
        }
    }

    @Test(.timeLimit(.minutes(3))) func aHistoryThatWasTamperedWithIsFoundGuilty() async throws {
        try await ChaosProgram.withDirectory { directory in
            _ = try await run("counter", directory, ["--seconds", "4"])
            let outer = try await ChaosProgram.run(["chaos", "report", directory + "/report"], scratch: directory)
            #expect(outer.errors.contains("give one of the directories inside"), "\(outer.errors)")
            let report = "\(directory)/report/counter-1"
            var events = try History(file: "\(report)/history.jsonl").events
            let grants = events.indices.filter { events[$0].f == "acquire" && events[$0].type == .ok }
            let (first, last) = (try #require(grants.first), try #require(grants.last))
            events[last].value = events[first].value
            try History(events).write(to: "\(report)/history.jsonl")
            let (status, _, _) = try await ChaosProgram.run(["chaos", "report", report, "--json"], scratch: directory)
            #expect(status == .exited(1))

            // Somebody else's history has no results; then only the scenario's guarantees are judged.
            try FileManager.default.removeItem(atPath: "\(report)/results.json")
            let foreign = try await ChaosProgram.run(["chaos", "report", report, "--json"], scratch: directory)
            let result = try JSONDecoder().decode(ChaosResult.self, from: foreign.output)
            #expect(foreign.status == .exited(1) && result.judgements.count == 5, "\(foreign.errors)")
            // A history that cannot be read violates nothing.
            try Data("rubbish\n".utf8).write(to: URL(fileURLWithPath: "\(report)/history.jsonl"))
            let unreadable = try await ChaosProgram.run(["chaos", "report", report], scratch: directory)
            #expect(unreadable.status == .exited(2) && unreadable.errors.contains("line 1 of "), "\(unreadable.errors)")
            // A missing file is noticed before the history is read, which can take minutes.
            try FileManager.default.removeItem(atPath: "\(report)/scenario.yml")
            let missing = try await ChaosProgram.run(["chaos", "report", report], scratch: directory)
            #expect(missing.status == .exited(2) && missing.errors.contains("scenario.yml"), "\(missing.errors)")
        }
    }

    private static let browser = "/usr/bin/chromium"

    /// A frame stands for the phone, because the browser has no window so narrow.
    @Test(.enabled(if: FileManager.default.fileExists(atPath: browser)), .timeLimit(.minutes(3)))
    func aReportFitsAPhone() async throws {
        try await ChaosProgram.withDirectory { directory in
            _ = try await run("counter", directory, ["--seconds", "4"])
            let page = """
                <iframe style="width: 320px; border: 0" src="report/counter-1/report.html" onload="document.title =
                Math.max(...[...contentDocument.querySelectorAll('html, table, svg')].map(
                    part => Math.max(part.scrollWidth, Math.round(part.getBoundingClientRect().right))))"></iframe>
                """
            try page.write(toFile: directory + "/phone.html", atomically: true, encoding: .utf8)
            var command = Command(
                Self.browser,
                [
                    "--headless", "--no-sandbox", "--disable-background-networking", "--allow-file-access-from-files",
                    "--hide-scrollbars", "--user-data-dir=\(directory)/profile", "--dump-dom",
                    directory + "/phone.html",
                ])
            (command.output, command.error) = (.pipe, .null)
            let child = try await ChildProcess.start(command)
            let shown = String(decoding: try await #require(child.output).readAll(), as: UTF8.self)
            _ = await child.wait()
            #expect(shown.contains("<title>320</title>"), "\(shown)")
        }
    }

    @Test func scenariosAreCheckedWithoutARun() async throws {
        try await ChaosProgram.withDirectory { directory in
            let good = try await ChaosProgram.run(
                ["chaos", "check", ChaosProgram.scenario("counter"), ChaosProgram.scenario("jobs")], scratch: directory)
            let told = String(decoding: good.output, as: UTF8.self)
            #expect(good.status == .exited(0) && told.contains("counter.yml: can be run; faults: "), "\(good)")
            let bad = try await ChaosProgram.run(
                ["chaos", "check", ChaosProgram.scenario("counter"), "/no/such.yml", "--json"], scratch: directory)
            #expect(bad.status == .exited(2) && bad.errors.contains("1 of 2 scenarios cannot be run"), "\(bad.errors)")
        }
    }

    /// Of three nodes two have forgotten everything, so that nobody admits them but an operator, who does not come.
    @Test(.timeLimit(.minutes(2))) func aRunAfterWhichNoLockIsGrantedIsGuilty() async throws {
        try await ChaosProgram.withDirectory { directory in
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
            let file = directory + "/dead.yml"
            let text = """
                about: Nothing comes back.
                topology: {nodes: 3, workers: 2}
                workload: {kind: counter, lock-ttl: 600ms, keys: 1, concurrency: 1}
                faults: [{fault: kill, on: majority, at: [1s], for: 200ms, restart: empty}]
                guarantees: [tokens, liveness]
                budget: {seconds: 2, recovery: 3s}
                """
            try Data(text.utf8).write(to: URL(fileURLWithPath: file))
            let (status, output, errors) = try await ChaosProgram.run(
                ["chaos", "run", file, "--json"], scratch: directory + "/run")
            let summary = try #require(try? JSONDecoder().decode(BatterySummary.self, from: output), "\(errors)")
            let judged = summary.results.first?.judgements.filter { $0.verdict == .invalid }.map(\.guarantee)
            #expect(status == .exited(1) && judged == [LivenessCheck.guarantee], "\(complaints(summary))")
        }
    }

    @Test(.timeLimit(.minutes(1))) func aScenarioThatIsWrongIsRefusedWithItsLine() async throws {
        try await ChaosProgram.withDirectory { directory in
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
            let file = directory + "/wrong.yml"
            try Data("about: a\nworkload: {kind: counter}\nguarantees: [hope]\n".utf8)
                .write(to: URL(fileURLWithPath: file))
            let (status, _, errors) = try await ChaosProgram.run(["chaos", "run", file], scratch: directory)
            #expect(status == .exited(2) && errors.contains("wrong.yml:3: guarantees: one of"), "\(errors)")
        }
    }
}
