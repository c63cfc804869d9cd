import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Brings runs to the workers that know their agent or workflow.
///
/// While all workers know a name, its runs stay in the queue of all workers. Otherwise the name gets a subqueue, which
/// only those serve that know it. A worker that finds its agents with a function cannot list them. It tries each
/// subqueue now and then, and passes a run that it does not know back at once.
///
/// A run that the code of some workers does not fit gets a subqueue too; see ``UnfitRoute``.
final class RunRouter: Subqueues {
    private struct State {
        var known: Set<String>
        /// The names that this worker does not know, with the time at which it tries them again.
        var refused: [String: Instant] = [:]
        /// The names of the workers here that have passed on a run because their code does not fit it.
        var refusers: Set<String> = []
        /// The subqueues by their names, and when the next announcement is due; both by the prefix of a partition.
        var routes: [String: [String: QueueName]] = [:]
        var announcements: [String: Instant] = [:]
        var watched: Set<QueueName> = []
        var all: [QueueName] = []
    }

    /// A name counts as served for so long after its last announcement.
    private static let lifetime: Duration = .seconds(10)
    /// With more routes than this, each refresh reads another sample.
    private static let mostRoutes: Int = 1000
    private static let mostTrials: Int = 50

    let parent: QueueName
    /// Whether the worker serves nothing but the routes of runs that other workers' code does not fit.
    private let isForUnfitRuns: Bool
    private let runs: AgentRuns
    private let isComplete: Bool
    private let kept: KeptExecutions?
    private let lanes: [QueueName]
    private let state: Mutex<State>

    /// - Parameter isComplete: Whether the worker knows no other names than these.
    /// - Parameter parent: The queue that the worker serves. It is that of the runs, or the one for unfit runs.
    init(_ runs: AgentRuns, parent: QueueName, names: Set<String>, isComplete: Bool, kept: KeptExecutions?) {
        (self.runs, self.parent, self.isComplete) = (runs, parent, isComplete)
        isForUnfitRuns = parent != runs.queue
        (self.kept, lanes) = (kept, kept.map { [runs.queue.lane($0.lane.name)] } ?? [])
        state = Mutex(State(known: names))
    }

    var all: [QueueName] { state.withLock { $0.all } + (kept?.lane.isUsed == true ? lanes : []) }
    var watched: Set<QueueName> { state.withLock { $0.watched }.union(lanes) }

    func workerIsWaiting() async {
        async let releasing: Void? = kept?.keepReleasing()
        await runs.keepArchiving()
        await releasing
    }

    func workerHasStopped() async { await kept?.releaseAll() }

    func knows(_ name: String) -> Bool { state.withLock { $0.known.contains(name) } }

    func learn(_ name: String) {
        guard !knows(name) else { return }
        update { state in
            if state.known.count >= Self.mostRoutes { state.known.removeFirst() }
            state.known.insert(name)
            state.announcements = [:]
        }
    }

    /// Passes on a run whose name this worker does not know.
    /// - Returns: whether another worker knows it.
    func forward(
        _ record: RunRecord, from activation: RunJournal.Activation, needsCode: Bool, in store: RunStore
    ) async throws(RunError) -> Bool {
        // The worker must have left the subqueue before the run is back in it.
        avoid(record.agent, for: .seconds(5))
        let reply: RedisReply = try await store.call(
            RouteScripts.forward, [RedisArgument(record.run)] + activation.arguments + [needsCode ? 1 : 0])
        guard reply.array?.first?.text != "unserved" else { return false }
        avoid(record.agent, for: .seconds(30))
        return true
    }

    /// Passes on a run that the code of this worker does not fit.
    func refuse(
        _ record: RunRecord, by owner: LeaseHolder, deadline: WallTime?, in store: RunStore
    ) async throws(RunError) {
        update { $0.refusers.insert(owner.name) }
        let own: [RedisArgument] = [
            RedisArgument(owner.name), deadline.map { RedisArgument($0.seconds) } ?? "", record.isCancelled ? 1 : 0,
        ]
        _ = try await store.call(RouteScripts.refuse, [RedisArgument(record.run)] + owner.activation.arguments + own)
    }

    /// Passes on a cancelled run, if a live worker has its code.
    func offer(
        cancelled record: RunRecord, from activation: RunJournal.Activation, in store: RunStore
    ) async throws(RunError) -> Bool {
        try await store.call(RouteScripts.offer, [RedisArgument(record.run)] + activation.arguments).array?.first?.text
            != "unserved"
    }

    /// Whether runs that this worker could execute are queued in a partition.
    func hasBacklog(in store: RunStore) async -> Bool {
        let lists = ([parent] + watched).map { RedisArgument(store.keys.queue($0)) }
        return (try? await store.send(RedisCommand("EXISTS", arguments: lists)))?.integer ?? 0 > 0
    }

    func absentKey(in partition: RedisClient) -> String? {
        let store: RunStore = runs.store.part(in: partition)
        let isEmpty = state.withLock { $0.routes[store.keys.prefix] }?.isEmpty == true
        return isEmpty ? store.key(.routes, runs.queue.text) : nil
    }

    func refresh(in partition: RedisClient, isIdle: Bool) async {
        let store: RunStore = runs.store.part(in: partition)
        if !isForUnfitRuns { await announce(in: store) }
        if isIdle, absentKey(in: partition) != nil { return }
        let key = RedisArgument(store.key(.routes, runs.queue.text))
        // The worker reports a store that is away, and the next refresh makes up for this one.
        guard
            let reply = try? await store.send(
                RedisCommand("HRANDFIELD", key, RedisArgument(Self.mostRoutes), "WITHVALUES"))
        else { return }
        let texts: [String] = (reply.array ?? []).flatMap { $0.array ?? [$0] }.compactMap(\.text)
        var routes: [String: QueueName] = [:]
        for at in stride(from: 0, to: texts.count - 1, by: 2) { routes[texts[at]] = try? QueueName(texts[at + 1]) }
        update { $0.routes[store.keys.prefix] = routes }
    }

    private func announce(in store: RunStore) async {
        let now: Instant = runs.client.runtime.now
        let names: Set<String>? = state.withLock { state in
            guard state.announcements[store.keys.prefix] ?? now <= now else { return nil }
            state.announcements[store.keys.prefix] = now.advanced(by: Self.lifetime * 2 / 5)
            return isComplete ? state.known : state.known.union([""])
        }
        guard let names else { return }
        let fixed: [RedisArgument] = [RedisArgument(parent.text), RedisArgument(Self.lifetime.milliseconds)]
        _ = try? await store.call(RouteScripts.announce, fixed + names.map { RedisArgument($0) })
    }

    private func avoid(_ name: String, for span: Duration) {
        let end: Instant = runs.client.runtime.now.advanced(by: span)
        update { $0.refused[name] = end }
    }

    private func update(_ change: (inout State) -> Void) {
        let now: Instant = runs.client.runtime.now
        state.withLock { state in
            change(&state)
            state.refused = state.refused.filter { $0.value > now }
            var (watched, tried): (Set<QueueName>, Set<QueueName>) = ([], [])
            for (key, queue) in state.routes.values.joined() {
                let unfit: UnfitRoute? = UnfitRoute(key)
                if isForUnfitRuns, unfit == nil { continue }
                if unfit?.refusers.contains(where: state.refusers.contains) == true { continue }
                let name: String = unfit?.name ?? key
                if state.known.contains(name) || name == UndoOrder.runName {
                    watched.insert(queue)
                } else if !isComplete, state.refused[name] == nil {
                    tried.insert(queue)
                }
            }
            (state.watched, state.all) = (watched, Array(watched) + tried.prefix(Self.mostTrials))
        }
    }
}
