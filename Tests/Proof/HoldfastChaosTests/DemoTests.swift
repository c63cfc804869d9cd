import Foundation
import HoldfastProcess
import HoldfastRuntime
import TestTags
import Testing

/// The demonstration as its user runs it: the real program, real processes, real signals.
@Suite(.serialized, .lane(.heavy)) struct DemoTests {
    private struct Report: Decodable {
        struct Line: Decodable {
            var what: String
            var value: String
            var holds: Bool?
        }

        var holds: Bool
        var verdict: [Line]

        func number(_ what: String) -> Int? { verdict.first { $0.what == what }.flatMap { Int($0.value) } }
    }

    private func run(_ directory: String, _ arguments: [String]) async throws -> (HoldfastProcess.ExitStatus, Report) {
        let (status, output, _) = try await ChaosProgram.run(
            ["demo", "--json", "--dir", directory] + arguments, scratch: directory)
        return (status, try JSONDecoder().decode(Report.self, from: output))
    }

    /// Returns once transfers are under way.
    private func startLongRun(_ directory: String) async throws -> ChildProcess {
        var command = Command(try ChaosProgram.path(), ["demo", "--seconds", "60", "--dir", directory])
        command.output = .pipe
        let process = try await ChildProcess.start(command)
        let output = try #require(process.output)
        for try await line in output.lines() where line.contains("running") { break }
        return process
    }

    @Test(.timeLimit(.minutes(3))) func everyGuaranteeHoldsWhileWorkersAndNodesDie() async throws {
        try await ChaosProgram.withDirectory { directory in
            let (status, report) = try await run(directory, ["--seconds", "12", "--seed", "1"])
            #expect(status == .exited(0) && report.holds, "\(report.verdict.filter { $0.holds == false })")
            #expect((report.number("transfers applied") ?? 0) > 0)
            #expect((report.number("worker kills") ?? 0) >= 2 && (report.number("lock node kills") ?? 0) >= 1)
            #expect(report.number("failovers of the store") == 1)
            #expect(report.number("balance with only a lock") == 1)
            #expect(report.number("balance with reads and writes") == 10)
            #expect((report.number("refused for a stale read") ?? 0) >= 9)
        }
    }

    /// The small program of `make demo` has its own way to start workers.
    @Test(.timeLimit(.minutes(3))) func theProgramOfMakeDemoPlaysIt() async throws {
        var command = Command(try ChaosProgram.path() + "-demo")
        command.output = .pipe
        let process = try await ChildProcess.start(command)
        let text = String(decoding: try await process.output?.readAll() ?? [], as: UTF8.self)
        #expect(await process.wait() == .exited(0) && text.contains("Every guarantee held.\n\nNext, "), "\(text)")
    }

    /// Whether a pause of real processes hits the one moment that harms is not the seed's to say, so that a run which
    /// was spared is followed by another; that none of three is guilty would be a broken checker.
    @Test(.timeLimit(.minutes(5))) func withoutFencesTheAuditFindsTheHarm() async throws {
        for seed in 1...3 {
            let found = try await ChaosProgram.withDirectory { directory in
                let (status, report) = try await run(directory, ["--seconds", "16", "--seed", "\(seed)", "--unsafe"])
                #expect(report.number("transfers applied") == report.number("transfers asked"), "only the fence is off")
                #expect(status == .exited(report.holds ? 0 : 1))
                return (report.number("accepted") ?? 0) > 0
                    && (report.number("accounts with a wrong balance") ?? 0) > 0 && !report.holds
            }
            if found { return }
        }
        Issue.record("three runs without fences, and no harm was found")
    }

    @Test(.timeLimit(.minutes(2))) func anInterruptedRunLeavesNothingBehind() async throws {
        try await ChaosProgram.withDirectory { directory in
            let process = try await startLongRun(directory)
            process.signal(.interrupt)
            let status = await process.wait()
            #expect(status == .exited(130))
        }
    }

    @Test(.timeLimit(.minutes(2))) func aKilledRunLeavesNoProcessBehind() async throws {
        try await ChaosProgram.withDirectory { directory in
            let process = try await startLongRun(directory)
            process.signal(.kill)
            _ = await process.wait()
            // The kernel delivers the children's signals after ours; the time limit bounds the wait.
            while !ChaosProgram.processes(mentioning: directory).isEmpty { await Task.yield() }
        }
    }

    @Test(.timeLimit(.minutes(1))) func badOptionsAreRefusedInASentence() async throws {
        try await ChaosProgram.withDirectory { directory in
            for arguments in [["--workers", "0"], ["--seconds", "0"], ["--nodes", "10"], ["--fault-rate", "-1"]] {
                var command = Command(try ChaosProgram.path(), ["demo", "--dir", directory] + arguments)
                command.output = .null
                command.error = .null
                #expect(await (try ChildProcess.start(command)).wait() == .exited(2), "\(arguments)")
            }
        }
    }
}
