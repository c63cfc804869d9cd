import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// One lock node as this client sees it: the connection, and whether the node's present incarnation may vote.
final class LockNode: Sendable {
    enum Standing: Sendable, Equatable {
        /// Not checked since the connection was made.
        case unknown
        /// This incarnation is admitted, and its descriptor fits.
        case voting(VoterView.Voter)
        /// The node may not vote yet, for this reason.
        case waiting(String)
        /// A later server has its place.
        case superseded
        /// The node belongs to another cluster or another place, and is never used.
        case foreign(String)
        /// The locks have moved, and this is the advice. The node may yet join the cluster that this client lists.
        case retired(String)

        var isRetired: Bool { if case .retired = self { true } else { false } }

        var voter: VoterView.Voter? { if case .voting(let voter) = self { voter } else { nil } }
    }

    let index: Int
    let client: RedisClient
    let unconfirmed: UnconfirmedReleases = UnconfirmedReleases()
    private let standing: Shared
    private let changes: AsyncStream<Void>.Continuation
    private let slowUntil = Mutex<Instant?>(nil)

    private final class Shared: Sendable {
        let value = Mutex(Standing.unknown)
        private let view: CurrentView
        private let place: Int

        init(_ view: CurrentView, place: Int) {
            self.view = view
            self.place = place
        }

        func set(_ standing: Standing) {
            value.withLock { value in
                value = standing
                view.set(standing.voter, at: place)
            }
        }
    }

    /// - Parameter changes: Wakes the ``NodeAdmitter``, which then checks the node.
    init(
        index: Int, _ configuration: RedisConfiguration, strand: any Strand, transport: any ByteTransport,
        runtime: any Runtime, view: CurrentView, changes: AsyncStream<Void>.Continuation
    ) {
        self.index = index
        self.changes = changes
        let shared = Shared(view, place: index)
        standing = shared
        client = RedisClient(
            configuration, scripts: LockScripts.all, transport: transport, runtime: runtime, strand: strand,
            observe: { event in
                if case .attemptFailed = event { return }
                shared.set(.unknown)
                changes.yield()
            })
    }

    var current: Standing { standing.value.withLock { $0 } }

    /// Nil if the node may not vote.
    var votingRunID: String? { current.voter?.runID }

    /// The run id of the incarnation to which the client is connected, whether or not it may vote.
    var presentRunID: String? { try? client.serverInfo().runID }

    private var isVoting: Bool { standing.value.withLock { if case .voting = $0 { true } else { false } } }

    /// Why there is no connection; nil if there is one.
    var connectionError: RedisError? {
        do {
            _ = try client.serverInfo()
            return nil
        } catch {
            return error
        }
    }

    /// The node has answered that it may not vote, although this client thought so. It is not used until it was checked
    /// again.
    func requestCheck() {
        standing.set(.unknown)
        wakeAdmitter()
    }

    func wakeAdmitter() { changes.yield() }

    /// The node was slower than others. Attempts that can choose avoid it for a while.
    func markSlow(at now: Instant) {
        slowUntil.withLock { $0 = now.advanced(by: Self.avoidance) }
    }

    /// Whether the node may vote, and was not marked as slow lately.
    func isPrompt(at now: Instant) -> Bool {
        isVoting && slowUntil.withLock { $0.map { $0 <= now } ?? true }
    }

    /// Slow nodes are avoided for one second. Then an attempt tries the node again, and waits for it only a little
    /// longer than usual.
    private static let avoidance = Duration.seconds(1)

    /// Records a judgement about the incarnation `runID`, unless the connection leads to another one by now.
    func settle(_ judged: Standing, runID: String) {
        func isPresent() -> Bool { (try? client.serverInfo().runID) == runID }
        guard isPresent() else { return }
        standing.set(judged)
        // The connection may have changed in between, and its event may have come before the judgement was recorded.
        if !isPresent() { requestCheck() }
    }
}
