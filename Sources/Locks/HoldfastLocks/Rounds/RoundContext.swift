import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// What all rounds of a cluster share. The cluster owns it.
final class RoundContext: Sendable {
    let nodes: [LockNode]
    let dispatcher: RequestDispatcher
    let deadlines: RoundDeadlines
    let hedgeDelay: HedgeDelay
    let meters: LockMeters
    let runtime: any Runtime
    /// How many rounds of grants and write-backs were sent.
    let acquisitions = Atomic<Int>(0)

    /// - Parameter record: The key of a node's record.
    init(
        _ nodes: [LockNode], view: CurrentView, record: RedisArgument, shortestHedgeDelay: Duration, strand: any Strand,
        runtime: any Runtime, meters: LockMeters
    ) {
        self.nodes = nodes
        dispatcher = RequestDispatcher(nodes, view: view, record: record, strand: strand)
        deadlines = RoundDeadlines(strand: strand, runtime: runtime)
        hedgeDelay = HedgeDelay(shortest: shortestHedgeDelay)
        self.meters = meters
        self.runtime = runtime
    }

    /// Takes the server that a node has reported as superseded out of the view, until it was checked again.
    func leaveOut(_ place: Int64) { nodes.first { $0.index == place }?.requestCheck() }
}
