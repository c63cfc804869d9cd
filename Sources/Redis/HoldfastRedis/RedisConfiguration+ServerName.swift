import NIOCore

extension RedisConfiguration {
    /// The name that the server's TLS certificate must contain.
    ///
    /// Clusters and Sentinels often announce IP addresses, while the certificate has the name that users know. So for
    /// an IP address it is the first host name that was configured. A certificate with that address is accepted too.
    var serverName: String? { address.hostName ?? seedName ?? address.serverName }

    /// The first host name among the Sentinels or the cluster's nodes.
    var seedName: String? {
        inheritedSeedName ?? (sentinels?.addresses ?? partition?.nodes)?.compactMap(\.hostName).first
    }
}

extension RedisAddress {
    /// Nil for an IP address or a socket file.
    var hostName: String? { serverName.flatMap { (try? SocketAddress(ipAddress: $0, port: 0)) == nil ? $0 : nil } }
}
