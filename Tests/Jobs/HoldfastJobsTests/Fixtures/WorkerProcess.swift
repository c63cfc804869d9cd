import Foundation
import HoldfastProcess
import HoldfastRuntime
import JobFaults
import TestWorld
import Testing

/// A worker in its own process, which can kill or freeze itself at a point: `Tests/Support/job-worker`.
struct WorkerProcess: Sendable {
    let name: String
    let child: ChildProcess
    /// What it has reported so far.
    let log = Log<Report>()

    static func start(
        _ name: String, on url: String, queues: [String] = ["q"], lease: Duration, at point: String = "",
        visit: Int = 1, fault: Signal? = nil, concurrency: Int? = nil
    ) async throws -> WorkerProcess {
        let executable = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appending(path: "job-worker").path
        let verb = fault == .kill ? "kill" : fault == .stop ? "stop" : "none"
        var command = Command(
            executable,
            [
                url, name, queues.joined(separator: ","), String(lease.milliseconds), point,
                String(visit), verb,
            ] + (concurrency.map { [String($0)] } ?? []))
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

    /// When it killed or froze itself; nil if it has not.
    var faultTime: WallTime? { log.all.first(where: Self.isFault)?.time }

    @Sendable static func isFault(_ report: Report) -> Bool { report.what == .fault }

    /// The jobs that it has taken and not ended, according to its reports.
    var held: Set<String> { Self.held(log.all) }

    static func held(_ reports: [Report]) -> Set<String> {
        reports.reduce(into: []) { held, report in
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
