import HoldfastProcess
public import HoldfastRedis
import NIOCore
import NIOSSL

/// The TLS settings for `rediss://` addresses.
///
/// By default, the server must present a certificate that names the address and is signed by an authority that the
/// system trusts. TLS 1.2 is the oldest accepted version. If the host is an IP address, the certificate must contain
/// that IP address.
public struct RedisTLS: Sendable, Hashable {
    public enum Trust: Sendable, Hashable {
        /// The authorities that the operating system trusts.
        case system
        /// Only the authorities in this PEM file, for example a private authority.
        case authorities(file: String)
        /// **No check at all.** The connection is encrypted, but an attacker can pose as the server and read the
        /// password and every command. For experiments only.
        case dangerouslyTrustAnyServer
    }

    /// The certificate and key with which this client identifies itself to the server.
    public struct Identity: Sendable, Hashable {
        /// A PEM file with the client's certificate, followed by the intermediate certificates.
        public var certificateFile: String
        /// A PEM file with the private key, without a pass phrase.
        public var keyFile: String

        public init(certificateFile: String, keyFile: String) {
            self.certificateFile = certificateFile
            self.keyFile = keyFile
        }
    }

    public var trust: Trust
    public var identity: Identity?
    /// The server name to request (SNI) and to expect in the certificate, if it differs from the host in the address.
    public var serverName: String?

    public init(trust: Trust = .system, identity: Identity? = nil, serverName: String? = nil) {
        self.trust = trust
        self.identity = identity
        self.serverName = serverName
    }

    /// The settings that the commands take from `HOLDFAST_TLS_CA`, `HOLDFAST_TLS_CERT` and `HOLDFAST_TLS_KEY`.
    /// - Throws: `RedisError` with `invalidConfiguration` if only one of the last two is set.
    public static func fromVariables() throws(RedisError) -> RedisTLS {
        try RedisTLS(authorities: nil, certificate: nil, key: nil)
    }

    /// The variables stand in for the files that are nil.
    package init(authorities: String?, certificate: String?, key: String?) throws(RedisError) {
        func file(_ variable: String) -> String? { GivenVariable.text(variable).flatMap { $0.isEmpty ? nil : $0 } }
        self.init(trust: (authorities ?? file("HOLDFAST_TLS_CA")).map { .authorities(file: $0) } ?? .system)
        switch (certificate ?? file("HOLDFAST_TLS_CERT"), key ?? file("HOLDFAST_TLS_KEY")) {
        case (let certificate?, let key?): identity = Identity(certificateFile: certificate, keyFile: key)
        case (nil, nil): break
        default:
            throw RedisError(.invalidConfiguration, .notSent, "set HOLDFAST_TLS_CERT and HOLDFAST_TLS_KEY together")
        }
    }

    /// Checks the files now, and reads them again for each new connection, so that they can be replaced while the
    /// process runs. While a file cannot be used, attempts to connect fail with a message that names it.
    /// - Throws: `RedisError` with `invalidConfiguration`. The message names the file.
    public func makeProvider() throws(RedisError) -> NIOTransport.TLSProvider {
        let contexts = TLSContextCache(self)
        _ = try contexts.current()
        let override = serverName
        return { channel, host in
            let context: NIOSSLContext
            do throws(RedisError) { context = try contexts.current() } catch {
                throw TLSErrorHandler.Failure(description: error.message)
            }
            let name = override ?? host
            // An IP address cannot be asked for by name; the certificate is then held against the peer's address.
            let asked = name.flatMap { (try? SocketAddress(ipAddress: $0, port: 0)) == nil ? $0 : nil }
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandler(NIOSSLClientHandler(context: context, serverHostname: asked))
            try pipeline.addHandler(TLSErrorHandler())
        }
    }
}

extension NIOTransport {
    /// Creates a transport that uses TLS for `rediss://` addresses.
    /// - Throws: `RedisError` when a file of `tls` cannot be used.
    public init(_ tls: RedisTLS) throws(RedisError) { self.init(tls: try tls.makeProvider()) }
}
