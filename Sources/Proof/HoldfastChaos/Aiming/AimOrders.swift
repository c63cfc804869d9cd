import Foundation
import HoldfastProcess

/// The files by which a run directs the probes in its workers: `ChaosProbe` in Swift, and the two files of `Python`.
///
/// | in `orders` | content |
/// |---|---|
/// | `aims/NAME` | places; the first process that comes to one removes the file, records that, and stops itself |
/// | `spared` | the ids of the jobs and steps that take no order |
/// | `claims/WORKER@…` | what a worker of RQ or Celery has taken |
/// | `abandoned/WORKER@…` | the claims of a worker that was killed or paused, which the others hand on |
/// | `census/PID` | a worker of RQ or Celery tells its ``Backlog/Answer`` here, while the file `census-wanted` exists |
/// | `delayed/ID` | a task of Celery that no worker has received; the file's time says when it is due |
///
/// Zero bytes separate the entries of a list.
package struct AimOrders: Sendable {
    private let run: String

    /// - Parameter run: The directory of the run.
    package init(run: String) { self.run = run }

    /// The variables that switch on the probes of a worker.
    package var workerVariables: [String: String] {
        loadVariables.merging(["HOLDFAST_CHAOS_PROBE": "\(run)/probe"]) { $1 }
    }

    var loadVariables: [String: String] {
        let path = ["\(run)/probe", Environment.variable("PYTHONPATH") ?? ""].filter { !$0.isEmpty }
        return ["PYTHONPATH": path.joined(separator: ":")]
    }

    package func prepare() throws {
        for folder in ["probe", "orders/aims", "orders/claims", "orders/abandoned", "orders/census", "orders/delayed"] {
            try FileManager.default.createDirectory(atPath: "\(run)/\(folder)", withIntermediateDirectories: true)
        }
        try Data(PackageResources.holdfast_probe_py).write(to: URL(filePath: "\(run)/probe/holdfast_probe.py"))
        try Data(PackageResources.sitecustomize_py).write(to: URL(filePath: "\(run)/probe/sitecustomize.py"))
    }

    /// Lets the workers of RQ and Celery treat what this worker has taken as if its timeout had passed.
    package func abandonClaims(of worker: String) {
        let claims = (try? FileManager.default.contentsOfDirectory(atPath: "\(run)/orders/claims")) ?? []
        for claim in claims where claim.hasPrefix("\(worker)@") {
            rename("\(run)/orders/claims/\(claim)", "\(run)/orders/abandoned/\(claim)")
        }
    }

    /// Asks the workers of RQ and Celery to tell what their broker has, or lets them stop that.
    func wantCensus(_ isWanted: Bool) {
        if isWanted {
            _ = write([], to: "census-wanted", draft: "census")
        } else {
            unlink("\(run)/orders/census-wanted")
        }
    }

    /// The last answer of each worker process that takes part; nil for one that has given none.
    var census: [(pid: Int32, answer: Backlog.Answer?)] {
        let pids = (try? FileManager.default.contentsOfDirectory(atPath: "\(run)/orders/census")) ?? []
        return pids.compactMap { Int32($0) }.map { pid in
            let data = FileManager.default.contents(atPath: "\(run)/orders/census/\(pid)") ?? Data()
            return (pid, try? JSONDecoder().decode(Backlog.Answer.self, from: data))
        }
    }

    /// - Returns: False if the order could not be written.
    func place(_ order: String, at places: [String]) -> Bool { write(places, to: "aims/\(order)", draft: order) }

    func isPending(_ order: String) -> Bool { access("\(run)/orders/aims/\(order)", F_OK) == 0 }

    /// - Returns: False if a process has taken the order.
    func withdraw(_ order: String) -> Bool { unlink("\(run)/orders/aims/\(order)") == 0 }

    func spare(_ ids: Set<String>) { _ = write(Array(ids), to: "spared", draft: "spared") }

    /// The draft lies outside `aims`, where a probe could take it.
    private func write(_ entries: [String], to file: String, draft: String) -> Bool {
        let path = "\(run)/orders/\(draft).draft"
        guard (try? Data(entries.joined(separator: "\0").utf8).write(to: URL(filePath: path))) != nil else {
            return false
        }
        return rename(path, "\(run)/orders/\(file)") == 0
    }
}
