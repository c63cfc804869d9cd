import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

/// The witness for one activation of a run: it marks the calls, and finds those that the store has lost.
struct WitnessedRun: Sendable {
    enum Verdict: Sendable {
        /// The calls have these marks, and ``WitnessedRun/lost`` knows those of other workers.
        case marked([CallMark])
        /// No majority of the lock nodes has the marks, so no call may begin.
        case unavailable(String)
    }

    /// A node that has just reconnected votes again within this time.
    private static let patience: Duration = .seconds(2)

    private var marks: MarkLog
    var lost: LostCalls
    private let writer: String
    /// The number of the last entry before this activation.
    private var start: Int
    private var activation: WallTime?

    /// - Parameter entries: The journal when the worker took the run.
    init(_ marks: MarkLog, entries: [RunEntry], runtime: any Runtime) {
        self.marks = marks
        lost = LostCalls(entries)
        writer = runtime.randomHex(bytes: 6)
        start = entries.last?.number ?? 0
    }

    /// A kept execution has several activations, and later ones know a mark by the time of its own.
    mutating func beginActivation(after entry: Int) { (start, activation) = (entry, nil) }

    /// - Parameter calls: Attempts with an effect, which the journal already shows as begun.
    mutating func mark(
        _ calls: [AgentLoop.PlannedCall], of run: String, began: WallTime?, in store: RunStore
    ) async throws(RunError) -> Verdict {
        self.activation = self.activation ?? began
        let activation: WallTime = try await activationTime(of: run, in: store)
        let own: [CallMark] = calls.map { call in
            CallMark(
                writer: writer, activation: activation,
                place: CallPlace(step: call.context.step, index: call.context.index), attempt: call.context.attempt,
                arguments: CallMark.digest(call.arguments), tool: call.tool.name)
        }
        do {
            let found: Set<String> = try await append(own.map(\.text), store.client.runtime)
            for mark in found.compactMap(CallMark.init) where mark.writer != writer { lost.add(mark) }
        } catch {
            return .unavailable("the lock nodes cannot record it: \(error)")
        }
        for mark in own { lost.addKept(mark) }
        return .marked(own)
    }

    private mutating func append(_ texts: [String], _ runtime: any Runtime) async throws(LockError) -> Set<String> {
        let deadline: Instant = runtime.now.advanced(by: Self.patience)
        while true {
            do { return try await marks.append(texts) } catch {
                guard runtime.now < deadline, (try? await runtime.sleep(for: .milliseconds(100))) != nil else {
                    throw error
                }
            }
        }
    }

    /// The time of this activation's first entry. It is read only if the reply to its write was lost.
    private mutating func activationTime(of run: String, in store: RunStore) async throws(RunError) -> WallTime {
        if let activation { return activation }
        let entries: [RunEntry] = try await store.entries(of: run, after: start)
        guard let first = entries.first(where: \.event.isOfWorker), case .begun = first.event else {
            throw .forgotten(run: run)
        }
        activation = first.at
        return first.at
    }
}
