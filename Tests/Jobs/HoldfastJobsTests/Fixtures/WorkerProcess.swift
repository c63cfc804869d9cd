import Foundation
import HoldfastProcess
import HoldfastRuntime
import JobFaults
import TestWorld
import Testing

/// A worker in its own process: `Tests/Support/job-worker`.
struct WorkerProcess: Sendable {
    let name: String
    let child: ChildProcess
    /// What it has reported so far.
    let log = Log<Report>()

    static func start(
        _ name: String, on url: String, lease: Duration, concurrency: Int? = nil
    ) async throws -> WorkerProcess {
        let executable = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appending(path: "job-worker").path
        let arguments = [url, name, "q", String(lease.milliseconds), "", "1", "none"]
        var command = Command(executable, arguments + (concurrency.map { [String($0)] } ?? []))
        command.output = .pipe
        return WorkerProcess(name: name, child: try await ChildProcess.start(command))
    }

    /// Reads its reports until it ends.
    @discardableResult
    func follow() async throws -> HoldfastProcess.ExitStatus {
        for try await line in try #require(child.output).lines() {
            log.add(try Report(line: line))
        }
        return await child.wait()
    }

    /// The jobs that it has taken and not ended, according to its reports.
    var held: Set<String> {
        log.all.reduce(into: []) { held, report in
            switch report.what {
            case .taken: held.insert(report.job)
            case .ended: held.remove(report.job)
            case .fault: break
            }
        }
    }

    /// How the executions of some jobs ended.
    func outcomes(of jobs: Set<String>) -> [String] {
        log.all.filter { $0.what == .ended && jobs.contains($0.job) }.map(\.detail)
    }
}
