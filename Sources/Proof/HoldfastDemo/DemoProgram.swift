import Foundation
import HoldfastChaos
import HoldfastProcess
import HoldfastTerminal

/// `holdfast demo` with its defaults, for `make demo`. It needs no TLS, SQLite, HTTP server or argument parser, so it
/// builds much faster than the whole program.
@main enum DemoProgram {
    private static let nextSteps: String = """

        Next, install the Python package and the command holdfast. They reuse this build:
          make setup-python
          python3 -m venv .venv && . .venv/bin/activate && pip install .
        Then run the examples of README.md, or 'holdfast demo --unsafe' to see these faults without fencing tokens.
        """

    static func main() async {
        signal(SIGPIPE, SIG_IGN)
        let words: [String] = Array(CommandLine.arguments.dropFirst())
        do {
            try await withInterruption {
                let program: String = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
                if words.isEmpty { return try await play(program) }
                guard let worker = worker(words, program: program) else {
                    end(2, "this program takes no arguments. 'make build' builds 'holdfast demo', which has options")
                }
                try await worker.run()
            }
        } catch is CancellationError {
            Interruption.endByControlC()
            end(Interruption.exitStatus, "interrupted")
        } catch {
            end(1, "\(error)")
        }
    }

    private static func play(_ program: String) async throws {
        let configuration: DemoConfiguration = DemoConfiguration(program: program)
        let view: ChaosView = ChaosView(isShown: true, seconds: configuration.seconds)
        try Output.standard.line(configuration.summary)
        let verdict: DemoVerdict
        do {
            defer { try? view.clear() }
            verdict = try await Demo(configuration) { view.show($0) }.run()
        }
        try verdict.write(to: .standard, quiet: false)
        if !verdict.holds { exit(1) }
        try Output.standard.line(nextSteps)
    }

    /// The demonstration starts this program again for each of its workers.
    private static func worker(_ words: [String], program: String) -> ChaosWorker? {
        func value(_ option: String) -> String? { words.drop { $0 != option }.dropFirst().first }
        guard let name = value("--name"), let number = value("--number").flatMap({ Int($0) }),
            let directory = value("--directory"), let nodes = Environment.variable(ChaosWorker.nodesVariable)
        else { return nil }
        return ChaosWorker(
            name: name, number: number, directory: directory, nodes: nodes.split(separator: ",").map(String.init),
            program: program)
    }

    private static func end(_ status: Int32, _ message: String) -> Never {
        try? Output.error.line("holdfast-demo: \(message)".visible)
        exit(status)
    }
}
