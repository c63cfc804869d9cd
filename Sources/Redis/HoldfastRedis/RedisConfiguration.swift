/// The address of one server, and the limits of a client's connection to it.
public struct RedisConfiguration: Sendable, Hashable {
    /// The server. It is not used if there are ``sentinels`` or a ``partition``.
    public var address: RedisAddress
    /// The Sentinels that name the server; nil if ``address`` is the server.
    public var sentinels: SentinelConfiguration?
    /// The part of a Redis Cluster that the client uses; nil if the server belongs to no cluster.
    public var partition: RedisPartition?
    /// Whether the connection uses TLS (`rediss://`).
    public var secure = false
    /// The ACL user; nil means the default user.
    public var username: String?
    public var password: String?
    /// Supplies a password that changes. If it is set, ``password`` is not used.
    public var passwordSource: RedisPasswordSource?
    /// The ``seedName`` of the configuration from which ``direct(to:)`` made this one.
    var inheritedSeedName: String?
    /// Empty unless the configuration was made from a URL.
    var maskedURL: MaskedURL = .init("")
    /// The database to select after connecting.
    public var database = 0
    /// The client's name in `CLIENT LIST`: printable ASCII without spaces.
    public var clientName: String?

    /// How many replicas must have everything that a command wrote or read before the client returns its reply: the
    /// commit barrier. If fewer confirm it in time, the command fails with `timedOut` and an unknown outcome.
    ///
    /// The client waits for more replicas if that many could all be ones that ``sentinels`` or the cluster would pass
    /// over in a failover.
    ///
    /// Nil means 1 if the server has Sentinels or replicas, even while they are away, and otherwise 0.
    public var replicas: Int?
    /// How long the replicas may take to confirm.
    public var replicaTimeout: Duration = .seconds(2)
    /// How long a command keeps trying after its first failure while another server may be taking over. A command that
    /// was sent is repeated only if it is idempotent. Nil means 30 s with ``sentinels`` or a ``partition``, and no such
    /// wait otherwise.
    public var failoverTimeout: Duration?

    /// The operator guarantees that the server never evicts a key. This is for lock nodes that do not report their
    /// `maxmemory-policy`. If a server reports a policy, the report counts.
    public var neverEvicts = false
    /// The operator accepts that the store may evict keys. Otherwise such a store gets no new work.
    public var acceptsEviction: Bool = false
    /// The operator accepts that a crash of the store, and so also a power failure, may lose acknowledged writes.
    package var acceptsCrash: Bool = false
    /// The operator accepts that the store answers a write before it has synced its append-only file.
    package var acceptsPowerFailure: Bool = false
    /// For a store: the `postgresql://` URL of its archive, to which workers move ended runs and resting threads. All
    /// processes of the store need the same one.
    public var archiveURL: String?
    /// For a store: the path of a file with the keys that encrypt the data of its runs, or these keys, separated by
    /// commas. The last key writes, and all of them read. All processes of the store need the keys.
    public var encryptionKeys: String?
    /// The file in a local cluster's directory whose key encrypts secrets if there are no ``encryptionKeys``.
    package static let localKeyFile: String = "secrets.key"
    /// For a lock node: the days for which it keeps the version of a name that nobody uses. Nil stands for two.
    public var versionDays: Int?
    /// The operator guarantees that no replica ever takes the server's place. This is for lock nodes that cannot prove
    /// after a restart that their data is their own.
    public var neverFailsOver = false

    /// The maximum time from the first packet until the connection is ready, including the handshake.
    public var connectTimeout: Duration = .seconds(5) {
        didSet { isConnectTimeoutSet = true }
    }
    /// Lock nodes have another default, which must not replace the user's value.
    package private(set) var isConnectTimeoutSet: Bool = false
    /// The maximum time without an answer to the oldest command. After it, the connection is closed, and all its
    /// commands fail with `timedOut` and an unknown outcome. While a large command is being sent, the time counts from
    /// when the server last took a part of it.
    public var commandTimeout: Duration = .seconds(10)
    /// The time without traffic after which a PING checks that the server still answers.
    public var idleCheckInterval: Duration = .seconds(30)
    /// The pause before a reconnection is random, between zero and a limit. The limit starts at this value and doubles
    /// with each attempt, up to ``maximumBackoff``.
    public var firstBackoff: Duration = .milliseconds(50)
    /// The largest limit of the pause before a reconnection; see ``firstBackoff``.
    public var maximumBackoff: Duration = .seconds(2)

    /// The maximum number of queued or unanswered commands per connection. Further callers wait.
    public var maximumOutstandingCommands = 65_536
    /// The maximum number of encoded bytes that wait to be written. Further callers wait. A single larger command is
    /// allowed.
    public var maximumOutboxBytes = 64 << 20
    /// The maximum size of a single reply. A longer reply closes the connection.
    public var maximumReplyBytes = 512 << 20
    /// The maximum number of idle connections kept for blocking commands.
    public var maximumIdleLeases = 8

    public init(address: RedisAddress) { self.address = address }
}

// A configuration gets printed sooner or later; its password must not.
extension RedisConfiguration: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    public var description: String {
        // A user without a password may be a password that was written without its colon.
        let user = password == nil ? nil : password == "" ? "…" : username ?? "default"
        return "\(user.map { "\($0):…@" } ?? "")\(location)/\(database)\(secure ? " (TLS)" : "")"
    }

    public var debugDescription: String { description }

    public var customMirror: Mirror { Mirror(self, children: ["address": address, "database": database]) }
}
