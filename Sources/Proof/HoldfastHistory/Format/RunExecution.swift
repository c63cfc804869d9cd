/// A time during which a process of a user's application executed the code of a run, or a job.
package struct RunExecution: Sendable, Hashable {
    package let run: String
    package let worker: String
    package let from: Int64
    package private(set) var to: Int64
    /// The faults of the worker that began in this time.
    package private(set) var faults: [HistoryFault] = []

    /// The executions of the jobs in a log. ``run`` is the id of the job.
    package static func ofJobs(in log: WorkLog, _ history: History) -> [RunExecution] {
        log.executions.filter(\.isJob).map { job in
            let faults = job.interruptions.flatMap { hit in history.faults.filter { $0.number == hit.fault } }
            return RunExecution(
                run: job.id, worker: job.worker, from: job.from, to: job.to ?? history.end, faults: faults)
        }
    }

    /// In the order of their beginnings. An execution without a recorded end lasts until its worker was killed.
    package static func all(in history: History) -> [RunExecution] {
        var all: [RunExecution] = []
        var open: [[String]: Int] = [:]
        for event in history.events where event.process == .witness {
            guard let run = event.value[0].text, let worker = event.client else { continue }
            if event.f == HistoryFunction.entered {
                if let earlier = open.updateValue(all.count, forKey: [run, worker]) { all[earlier].to = event.time }
                all.append(RunExecution(run: run, worker: worker, from: event.time, to: history.end))
            } else if event.f == HistoryFunction.left, let index = open.removeValue(forKey: [run, worker]) {
                all[index].to = event.time
            }
        }
        let faults: [String: [HistoryFault]] = Dictionary(grouping: history.faults, by: \.target)
        for index in all.indices {
            let (from, to): (Int64, Int64) = (all[index].from, all[index].to)
            all[index].faults = (faults[all[index].worker] ?? []).filter { from <= $0.began && $0.began <= to }
            if let kill = all[index].faults.first(where: { $0.kind == "kill" }) { all[index].to = kill.began }
        }
        return all
    }
}
