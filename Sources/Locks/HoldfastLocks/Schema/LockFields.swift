import HoldfastRedis

/// The fields of a node's record, ``LockKeys/node``.
enum NodeField: String, CaseIterable {
    /// The ``ClusterDescriptor``, and the node's place in that cluster.
    case cluster, nodes, index
    case maximumTTL = "maximum_ttl"
    /// A ``Vote``.
    case vote
    /// The run id of the incarnation in which the node was initialised.
    case prepared
    /// Until the first vote of such a node: the floor with which its cluster begins.
    case firstFloor = "first_floor"
    /// Whether the node synced every write when it was admitted.
    case durable
    /// On a node that is blank or has evicted keys: the run id, and the uptime in s, when that was noticed.
    case blankRun = "blank_run"
    case blankSince = "blank_since"
    /// On a server that waits for its admission: the run id in which it has claimed its identity, and 1 when a
    /// majority has recorded that. ``blankSince`` is then the beginning of its wait.
    case claim, recorded
    /// The server's own name when it was admitted.
    case server
    /// On a store: the primary that it had replaced, and its evictions, when it was admitted.
    case promoted, evicted
    /// On a retired node: the cluster that it has left, and what its clients should do.
    case retired, advice
    /// On a retired node: the run id that voted until then.
    case lastVoter = "last_voter"
    /// On a retired node, and in the choice of a store during a move: the ``Successor``.
    case successor
    /// On a server that moves have chosen: their ``Invitation``s, each behind a space.
    case invitations
    /// The `StoredFormat` of the node's data.
    case format
}

/// The fields of a store's ``LockChoice``, ``LockKeys/choice``.
enum ChoiceField: String, CaseIterable {
    /// A ``ChoiceWord``, or the id of a lock cluster.
    case nodes
    /// That cluster's addresses.
    case servers
    /// The longest lease in ms that can be out.
    case longest
    /// While the store waits for such leases: the server that waits, its evictions so far, and its time in ms when the
    /// wait began.
    case term, evicted, since
    /// The name of the move that is under way, and ``nodes`` before it began.
    case move, former

    var argument: RedisArgument { RedisArgument(rawValue) }
}

/// What ``ChoiceField/nodes`` says in place of a cluster's id.
enum ChoiceWord: String, CaseIterable { case store, moving }

/// The fields of the hash that says which holder has raised a lock's counter to `token`. With `run` it has reserved
/// that for a hand-over; see ``LockScripts/reserve``. Otherwise `held` is its own token; see ``LockScripts/raise``.
enum ReservationField: String, CaseIterable { case owner, token, run, held }

/// The fields of a name's version, and of a node's epoch; see ``LockScripts/versions``.
enum VersionField: String, CaseIterable { case stamp, by, since, floor }
enum EpochField: String, CaseIterable { case run, epoch, clock }

/// The list in which a node keeps a ``StandingRequest``.
enum StandingRecord: String, ScriptParameter { case owner, counter, ttl, node, run }
