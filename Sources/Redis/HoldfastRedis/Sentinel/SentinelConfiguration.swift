/// The Sentinels that know which server is the primary.
public struct SentinelConfiguration: Sendable, Hashable {
    /// List all Sentinels: a client learns of a failover first from the one that leads it.
    public var addresses: [RedisAddress]
    /// The name under which the Sentinels monitor the primary.
    public var name: String
    /// The ACL user of the Sentinels; nil means the default user.
    public var username: String?
    /// The password of the Sentinels. They never get the password of the primary.
    public var password: String?
    /// Supplies a password of the Sentinels that changes. If it is set, ``password`` is not used.
    public var passwordSource: RedisPasswordSource?

    public init(addresses: [RedisAddress], name: String) {
        self.addresses = addresses
        self.name = name
    }
}

// A configuration gets printed sooner or later; its password must not.
extension SentinelConfiguration: CustomStringConvertible, CustomReflectable {
    public var description: String { "\(addresses.map(\.description).joined(separator: ","))/\(name)" }

    public var customMirror: Mirror { Mirror(self, children: ["addresses": addresses, "name": name]) }
}

extension RedisConfiguration {
    /// The configuration of a client that finds its server through Sentinels, and follows it through failovers.
    /// - Precondition: There is at least one address.
    public init(sentinels: SentinelConfiguration) {
        guard let first = sentinels.addresses.first else { preconditionFailure("name at least one Sentinel") }
        self.init(address: first)
        self.sentinels = sentinels
    }

    /// The server, its Sentinels or its cluster, for messages.
    package var location: String { sentinels?.description ?? partition?.description ?? address.description }

    /// The same settings for one server, which is not followed through failovers and has no commit barrier.
    package func direct(to address: RedisAddress) -> RedisConfiguration {
        var direct: RedisConfiguration = self
        (direct.address, direct.sentinels, direct.partition, direct.replicas) = (address, nil, nil, 0)
        direct.inheritedSeedName = seedName
        return direct
    }

    /// The settings of a connection to each Sentinel.
    package var ofSentinels: [RedisConfiguration] {
        (sentinels?.addresses ?? []).map { address in
            var sentinel: RedisConfiguration = RedisConfiguration(address: address)
            (sentinel.secure, sentinel.username, sentinel.password) = (secure, sentinels?.username, sentinels?.password)
            sentinel.passwordSource = sentinels?.passwordSource
            sentinel.replicas = 0
            // A Sentinel that hangs must not delay the others' word for long.
            sentinel.connectTimeout = min(connectTimeout / 2, .seconds(2))
            sentinel.commandTimeout = min(commandTimeout, .seconds(2))
            sentinel.maximumBackoff = min(maximumBackoff, .seconds(1))
            return sentinel
        }
    }
}
