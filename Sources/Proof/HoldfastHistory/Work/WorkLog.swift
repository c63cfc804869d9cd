/// What the probes in an application's workers have recorded of its jobs and steps, and the faults that hit these.
///
/// It takes one event after the other, so a run aims its faults by the same record that its report shows.
package struct WorkLog: Sendable {
    /// A process that has taken an order, and stops itself.
    package struct Stop: Sendable, Hashable {
        package let worker: String
        package let pid: Int32
        /// The job or the step.
        package let id: String
        package let place: String
        /// The place for a reader.
        package let description: String
    }

    /// An aimed fault that has happened.
    package struct Hit: Sendable, Hashable {
        package let isKill: Bool
        package let place: WorkPlace
        /// An index of ``WorkLog/executions``.
        let execution: Int
    }

    /// In the order of their beginnings.
    package private(set) var executions: [WorkExecution] = []
    /// The places that first executions have passed. A repetition may take other branches, and is never aimed at.
    package private(set) var places: Set<WorkPlace> = []
    package private(set) var hits: [Hit] = []
    /// By the name of the order.
    package private(set) var stops: [String: Stop] = [:]
    /// The longest lease of the workers; nil if no worker has a probe.
    package private(set) var lease: Duration?
    package private(set) var hasLocks: Bool = false
    /// Indexes of ``executions``: by id, and of those under way by worker and id.
    private var byID: [String: [Int]] = [:]
    private var open: [String: [String: Int]] = [:]

    package init() {}

    package init(_ history: History) { for event in history.events { add(event) } }

    package var hasProbes: Bool { lease != nil }

    package func executions(of id: String) -> [WorkExecution] { (byID[id] ?? []).map { executions[$0] } }

    /// The later executions of the same job or step.
    package func repetitions(of execution: WorkExecution) -> [WorkExecution] {
        executions(of: execution.id).filter { $0.from > execution.from }
    }

    /// A pause takes seconds, and shows most where the function has an effect left.
    package var placesForPauses: Set<WorkPlace> {
        let divided = Set(places.filter { !$0.isEnd }.map(\.function))
        return places.filter { !$0.isEnd || !divided.contains($0.function) }
    }

    /// The places that kills or pauses have tested. A pause has tested nothing if it ended before a repetition began.
    package func testedPlaces(byKills: Bool) -> Set<WorkPlace> {
        let tests = hits.filter { hit in
            let own = executions[hit.execution]
            guard hit.isKill == byKills else { return false }
            return hit.isKill || own.caveat != nil || repetitions(of: own).contains { $0.from < own.to ?? .max }
        }
        return Set(tests.map(\.place))
    }

    /// The jobs and steps that this worker is executing.
    package func work(of worker: String) -> [String] { Array((open[worker] ?? [:]).keys) }

    /// Whether no job runs or awaits its repetition, and none has run for some seconds.
    package func areJobsSettled(at time: Int64) -> Bool {
        executions.filter(\.isJob).allSatisfy { job in
            guard let end = job.to, time - end > 3_000_000_000 else { return false }
            return !job.wasKilled || job.caveat != nil || !repetitions(of: job).isEmpty
        }
    }

    package mutating func add(_ event: HistoryEvent) {
        if event.f == HistoryFunction.acquire { hasLocks = true }
        if event.process == .nemesis, event.f == HistoryFunction.fault { interrupt(event) }
        guard event.process == .witness, let worker = event.client, let subject = event.value[0].text else { return }
        switch event.f {
        case HistoryFunction.serving: lease = max(lease ?? .zero, .milliseconds(event.value[1].number ?? 0))
        case HistoryFunction.working: begin(subject, on: worker, event)
        case HistoryFunction.worked: end(subject, on: worker, at: event.time)
        case HistoryFunction.passed:
            guard let indexes = byID[subject], indexes.count == 1 else { return }
            let function = executions[indexes[0]].function
            let names = (event.value[1].list ?? []).compactMap(\.text)
            places.formUnion(names.map { WorkPlace(function: function, name: $0) })
        case HistoryFunction.reached:
            stops[subject] = Stop(
                worker: worker, pid: Int32(clamping: event.value[4].number ?? 0), id: event.value[1].text ?? "",
                place: event.value[2].text ?? "", description: event.value[3].text ?? "")
        case HistoryFunction.aimed: hit(order: subject, by: event.value[1].number)
        default: break
        }
    }

    private mutating func begin(_ id: String, on worker: String, _ event: HistoryEvent) {
        end(id, on: worker, at: event.time)
        let function = event.value[1].text ?? ""
        open[worker, default: [:]][id] = executions.count
        byID[id, default: []].append(executions.count)
        places.insert(WorkPlace(endOf: function))
        executions.append(
            WorkExecution(
                id: id, function: function, isJob: event.value[2].text == "job", arguments: event.value[3].text ?? "",
                caveat: event.value[4].text, worker: worker, from: event.time))
    }

    private mutating func end(_ id: String, on worker: String, at time: Int64) {
        if let index = open[worker]?.removeValue(forKey: id) { executions[index].to = time }
    }

    private mutating func interrupt(_ fault: HistoryEvent) {
        guard let number = fault.value[0].number, let worker = fault.value[2].text else { return }
        let isKill = fault.value[1].text == "kill"
        for (id, index) in open[worker] ?? [:] {
            executions[index].interruptions.append(.init(fault: Int(number), isKill: isKill, time: fault.time))
            if isKill { end(id, on: worker, at: fault.time) }
        }
    }

    private mutating func hit(order: String, by fault: Int64?) {
        guard let stop = stops[order] else { return }
        for index in byID[stop.id] ?? [] {
            let interruptions = executions[index].interruptions
            guard let own = interruptions.firstIndex(where: { Int64($0.fault) == fault }) else { continue }
            executions[index].interruptions[own].place = stop.description
            let place = WorkPlace(function: executions[index].function, name: stop.place)
            places.insert(place)
            hits.append(Hit(isKill: interruptions[own].isKill, place: place, execution: index))
        }
    }
}
