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
    package private(set) var hits: [Hit] = []
    /// By the name of the order.
    package private(set) var stops: [String: Stop] = [:]
    /// The longest lease of the workers; nil if no worker has a probe.
    package private(set) var lease: Duration?
    package private(set) var hasLocks: Bool = false
    /// Why the job of a paused worker is not repeated; nil if it is.
    package private(set) var pauseCaveat: String?
    /// Of first executions only. A repetition may take other branches, and is never aimed at.
    private var sightings: PlaceSightings = .init()
    /// Indexes of ``executions``: by id, and of those under way by worker and id.
    private var byID: [String: [Int]] = [:]
    private var open: [String: [String: Int]] = [:]

    package init() {}

    package init(_ history: History) { for event in history.events { add(event) } }

    package var hasProbes: Bool { lease != nil }

    /// The places that faults must test.
    package var places: Set<WorkPlace> { sightings.usual.union(hits.map(\.place)) }

    /// The places that executions have passed only at a start, or after a server's fault.
    package var unusualPlaces: Set<WorkPlace> { sightings.all.subtracting(places) }

    /// The functions of jobs in which no probe has seen anything, so that only their ends are places.
    package var opaqueJobs: Set<String> {
        Set(executions.filter { $0.isJob && !sightings.hasSeenInside(of: $0.function) }.map(\.function))
    }

    package func executions(of id: String) -> [WorkExecution] { (byID[id] ?? []).map { executions[$0] } }

    /// The later executions of the same job or step.
    package func repetitions(of execution: WorkExecution) -> [WorkExecution] {
        executions(of: execution.id).filter { $0.from > execution.from }
    }

    /// A pause takes seconds, and shows most where the function has an effect left.
    package var placesForPauses: Set<WorkPlace> {
        let places = places
        let divided = Set(places.filter { !$0.isEnd }.map(\.function))
        return places.filter { !$0.isEnd || !divided.contains($0.function) }
    }

    /// The places that kills or pauses have tested.
    package func testedPlaces(byKills: Bool) -> Set<WorkPlace> {
        Set(hits.filter { $0.isKill == byKills && (byKills || hasTestedPause(executions[$0.execution])) }.map(\.place))
    }

    /// A pause has tested nothing if it ended before another worker took over.
    private func hasTestedPause(_ paused: WorkExecution) -> Bool {
        let end = paused.to ?? .max
        if paused.caveat != nil || repetitions(of: paused).contains(where: { $0.from < end }) { return true }
        // The next worker of a run may find the step's effect, and then does not repeat it.
        guard !paused.isJob, let lease, let pause = paused.interruptions.first else { return false }
        return .nanoseconds(end - pause.time) > lease
    }

    /// Whether a killed execution has left work that no other one has done.
    package func isLeftUndone(_ killed: WorkExecution) -> Bool {
        !executions(of: killed.id).contains { $0.from > killed.from || $0.hasEnded && $0.to ?? 0 > killed.from }
    }

    /// The jobs and steps that this worker is executing.
    package func work(of worker: String) -> [String] { Array((open[worker] ?? [:]).keys) }

    package mutating func add(_ event: HistoryEvent) {
        if event.f == HistoryFunction.acquire { hasLocks = true }
        if event.process == .nemesis, event.f == HistoryFunction.fault { interrupt(event) }
        if event.process == .nemesis, event.f == HistoryFunction.heal { sightings.endFault(event.value[0].number ?? 0) }
        guard event.process == .witness, let worker = event.client, let subject = event.value[0].text else { return }
        switch event.f {
        case HistoryFunction.serving:
            lease = max(lease ?? .zero, .milliseconds(event.value[1].number ?? 0))
            pauseCaveat = event.value[2].text ?? pauseCaveat
        case HistoryFunction.atMostOnce:
            for index in byID[subject] ?? [] { executions[index].forbidRepetition() }
        case HistoryFunction.working: begin(subject, on: worker, event)
        case HistoryFunction.worked: end(subject, on: worker, at: event.time)
        case HistoryFunction.passed:
            guard let indexes = byID[subject], indexes.count == 1 else { return }
            let names = (event.value[1].list ?? []).compactMap(\.text)
            sightings.add(names, of: executions[indexes[0]], pid: event.value[2].number, at: event.time)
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
        sightings.add(WorkPlace(endOf: function))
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
        if !worker.hasPrefix("w") || !isKill && fault.value[1].text != "pause" { return sightings.beginFault(number) }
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
            hits.append(Hit(isKill: interruptions[own].isKill, place: place, execution: index))
        }
    }
}
