import Foundation

extension RedisConfiguration {
    /// Parses `redis://[user[:password]@]host[:port][/database]`, `rediss://…` (TLS) or
    /// `unix://[user[:password]@]/path/to/socket[?db=N]`. Credentials and path are percent-decoded. `valkey://` and
    /// `valkeys://` mean the same as `redis://` and `rediss://`.
    ///
    /// `redis+sentinel://[user[:password]@]host[:port],host[:port],…/name[/database]` names Sentinels and their name
    /// for the primary. User and password are the primary's; the Sentinels get `sentinel_username` and
    /// `sentinel_password`. With `rediss+sentinel://` all connections use TLS.
    ///
    /// `redis+cluster://[user[:password]@]host[:port],host[:port],…[/name]` names nodes of a Redis Cluster, and the
    /// ``partition`` on it; `partitions=N` spreads the installation over so many. With `rediss+cluster://` all
    /// connections use TLS.
    ///
    /// `replicas`, `replica_timeout` and `failover_timeout` set ``replicas``, ``replicaTimeout`` and
    /// ``failoverTimeout``.
    ///
    /// All forms accept the query items `db` and `client_name`. For lock nodes they also accept `eviction=never` and
    /// `failover=never`: see ``neverEvicts`` and ``neverFailsOver``. `version_days` sets ``versionDays``. Options of
    /// redis-py's URLs are accepted if they have a meaning here: see `take(option:_:)`.
    ///
    /// A store that could lose acknowledged writes gets no new work, unless its URL accepts that risk with
    /// `crash=accept`, `power_failure=accept` or `eviction=accept`.
    ///
    /// - Throws: ``RedisError`` with `invalidConfiguration`. The message names the wrong part and never contains the
    ///   password.
    public init(url: String) throws(RedisError) {
        // Secrets and files of variables often end with a line feed.
        let url = url.trimmingCharacters(in: .whitespacesAndNewlines)
        let parts: SeedURL? = SeedURL(url)
        let forms: String =
            switch parts?.kind {
            case nil: "redis://host:port/database, rediss://… for TLS, or unix:///path"
            case .sentinel?: "redis+sentinel://host:port,host:port/name, or rediss+sentinel://… for TLS"
            case .cluster?: "redis+cluster://host:port,host:port, or rediss+cluster://… for TLS"
            }
        func refuse(_ problem: String) -> RedisError {
            RedisError(
                .invalidConfiguration, .notSent, "\(Self.redacted(url)) is no Redis URL: \(problem); use \(forms)")
        }
        guard let parts else {
            try self.init(url, seeds: nil, refuse)
            maskedURL = MaskedURL(url)
            return
        }
        try self.init(parts.urls[0], seeds: parts, refuse)
        maskedURL = MaskedURL(url)
        guard sentinels?.name != "" else { throw refuse("the name of the primary is missing") }
        var addresses: [RedisAddress] = []
        for url in parts.urls { addresses.append(try Self(url, seeds: parts, refuse).address) }
        if parts.kind == .cluster {
            // Other clients write /0 for the only database that a cluster has.
            let name: String = ["", "0"].contains(parts.name) ? RedisPartition.standardName : parts.name
            guard database == 0, Int(name) == nil else { throw refuse("a cluster has only the database 0") }
            guard RedisPartition.isName(name) else { throw refuse(RedisPartition.nameRule) }
            partition = RedisPartition(nodes: addresses, name: name, count: partition?.count ?? 1)
            return
        }
        guard Set(addresses).count == addresses.count else { throw refuse("a Sentinel is listed twice") }
        sentinels?.addresses = addresses
        if sentinels?.username != nil && sentinels?.password == nil { sentinels?.password = "" }
    }

    /// - Parameter seeds: The whole URL, if this server is one of several Sentinels or nodes.
    private init(_ url: String, seeds: SeedURL?, _ refuse: (String) -> RedisError) throws(RedisError) {
        guard !Self.hasBareIPv6(url) else { throw refuse("an IPv6 address needs brackets, as in redis://[::1]:6379") }
        guard let parts = URLComponents(string: Self.encodingCredentials(url)) else {
            if !url.contains("://") { throw refuse("the scheme is missing") }
            if url.contains(where: { $0.isWhitespace || "\"'“”".contains($0) }) {
                throw refuse("it has a space or a quote, which must be written %20, %22 or %27 in a password")
            }
            throw refuse("it cannot be parsed (\(Self.encodingAdvice))")
        }
        // A password with an unencoded / ? # ends the authority early: what follows is secret, and not quoted below.
        let tail = parts.percentEncodedPath + (parts.percentEncodedQuery ?? "") + (parts.percentEncodedFragment ?? "")
        guard !tail.contains("@") else { throw refuse("there is an @ after the host (\(Self.encodingAdvice))") }
        guard !url.contains("%00"), !url.utf8.contains(0) else { throw refuse("it contains a zero byte") }
        let scheme = parts.scheme?.lowercased()
        switch scheme {
        case "redis", "rediss", "valkey", "valkeys":
            guard let host = parts.host, !host.isEmpty else { throw refuse("the host is missing") }
            let port = parts.port ?? 6379
            guard (1...65535).contains(port) else { throw refuse("the port \(port) is not in 1...65535") }
            let bare = host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : host
            self.init(address: .tcp(host: bare, port: port))
            secure = scheme == "rediss" || scheme == "valkeys"
            let path = parts.path.split(separator: "/", omittingEmptySubsequences: true)
            guard path.count <= 1 else { throw refuse("the path may hold only a database number") }
            if let text = path.first {
                guard let number = Int(text), number >= 0 else { throw refuse("the database \(text) is not a number") }
                database = number
            }
        case "unix":
            guard parts.host ?? "" == "", parts.path.hasPrefix("/"), parts.path.count > 1 else {
                throw refuse("a socket needs an absolute path, as in unix:///run/redis.sock")
            }
            guard parts.path.utf8.count < 108 else { throw refuse("a socket's path has at most 107 bytes") }
            self.init(address: .unix(path: parts.path))
        case .some(let scheme) where parts.host == nil && Int(parts.path) != nil:
            throw refuse("the scheme is missing, as in redis://\(scheme):\(parts.path)")
        case .some(let scheme): throw refuse("the scheme \(scheme) is unknown")
        case nil: throw refuse("the scheme is missing")
        }
        if let seeds, seeds.kind == .sentinel {
            sentinels = SentinelConfiguration(addresses: [address], name: seeds.name)
        }
        if seeds?.kind == .cluster { partition = RedisPartition(nodes: [address]) }
        username = parts.user.flatMap { $0.isEmpty ? nil : $0 }
        password = parts.password.flatMap { $0.isEmpty ? nil : $0 }
        guard parts.fragment == nil else { throw refuse("a # in a password must be written %23") }
        for item in parts.percentEncodedQueryItems ?? [] where !item.name.isEmpty {
            // redis-py reads a + here as a space.
            let value: String = (item.name == "password" ? item.value?.replacing("+", with: " ") : item.value) ?? ""
            if let problem = take(option: item.name, value.removingPercentEncoding ?? value) { throw refuse(problem) }
        }
        // An ACL user may need no password (`nopass`).
        if username != nil && password == nil { password = "" }
        if let name = clientName, !name.utf8.allSatisfy({ (33...126).contains($0) }) {
            throw refuse("client_name takes printable ASCII without spaces")
        }
    }

    /// Foundation encodes characters such as `^` and `ä` by itself, but then the `%` of the escapes beside them too.
    private static func encodingCredentials(_ url: String) -> String {
        guard let start = url.firstRange(of: "://")?.upperBound else { return url }
        let end: String.Index = url[start...].lastIndex(of: "@") ?? start
        let query: String.Index = url[end...].firstIndex(of: "?") ?? url.endIndex
        return url[..<start] + encoded(url[start..<end]) + url[end..<query] + encoded(url[query...])
    }

    /// Escapes stay, unless they stand for no text: then their `%` is meant as it is.
    private static func encoded(_ text: Substring) -> String {
        let encoded: Substring = text.replacing(/%(?![0-9A-Fa-f]{2})|[^A-Za-z0-9%:\/?#&=+_.\-]/) { match in
            match.output.utf8.map { ($0 < 16 ? "%0" : "%") + String($0, radix: 16) }.joined()
        }
        return encoded.removingPercentEncoding == nil ? Self.encoded(text.replacing("%", with: "%25")) : String(encoded)
    }

    private static let encodingAdvice = "percent-encode @ : / ? # % in user and password"

    /// The URL for messages: nothing before its last `@`, nothing behind a `?`, and without an `@` only what surely is
    /// an address.
    static func redacted(_ url: String) -> String {
        let scheme = url.range(of: "://").map { url[..<$0.upperBound] } ?? ""
        let safe: Substring
        if let at = url.lastIndex(of: "@") {
            safe = "…" + url[at...]
        } else if let parts = URLComponents(string: SeedURL(url)?.urls.first ?? url),
            parts.host != nil || parts.scheme == nil
        {
            safe = url.dropFirst(scheme.count)
        } else {
            safe = "…"
        }
        return "\"\(scheme)\(safe.prefix { $0 != "?" }.prefix(200))\""
    }
}
