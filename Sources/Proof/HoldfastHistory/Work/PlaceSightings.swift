/// Tells the places that executions usually come to from those of a start or of a server's fault.
///
/// Code that connects, loads a script or handles a lost connection runs too seldom for a fault to be aimed at it. So
/// a place is usual if an execution of the warmest kind that its function has had has passed it.
struct PlaceSightings: Sendable {
    private enum Warmth: Comparable {
        /// The first execution of a function on a worker since its start, or since a fault of a server.
        case cold
        /// A later one in a new process. A worker that forks for each job has no warmer ones.
        case warmWorker
        case warmProcess
    }

    private struct Executor: Hashable {
        let function: String
        let worker: String
        var pid: Int64?
    }

    private var places: [WorkPlace: Warmth] = [:]
    private var functions: [String: Warmth] = [:]
    /// When each first ended an execution.
    private var warmSince: [Executor: Int64] = [:]
    /// The numbers of the faults of servers and links that are under way.
    private var faults: Set<Int64> = []

    var all: Set<WorkPlace> { Set(places.keys) }

    /// Whether a probe has looked into an execution of this function.
    func hasSeenInside(of function: String) -> Bool { functions[function] != nil }

    var usual: Set<WorkPlace> {
        Set(places.filter { $0.key.isEnd || $0.value == functions[$0.key.function] ?? .cold }.keys)
    }

    mutating func add(_ place: WorkPlace) { places[place] = places[place] ?? .cold }

    /// Notes the places of an execution that ends now.
    mutating func add(_ names: [String], of execution: WorkExecution, pid: Int64?, at time: Int64) {
        let worker = Executor(function: execution.function, worker: execution.worker)
        let process = Executor(function: execution.function, worker: execution.worker, pid: pid)
        func isWarm(_ executor: Executor) -> Bool {
            execution.interruptions.isEmpty && warmSince[executor].map { $0 <= execution.from } == true
        }
        let warmth: Warmth = isWarm(process) ? .warmProcess : isWarm(worker) ? .warmWorker : .cold
        functions[execution.function] = max(functions[execution.function] ?? .cold, warmth)
        for place in names.map({ WorkPlace(function: execution.function, name: $0) }) {
            places[place] = max(places[place] ?? .cold, warmth)
        }
        guard faults.isEmpty else { return }
        for executor in [worker, process] where warmSince[executor] == nil { warmSince[executor] = time }
    }

    mutating func beginFault(_ number: Int64) {
        faults.insert(number)
        warmSince = [:]
    }

    mutating func endFault(_ number: Int64) { faults.remove(number) }
}
