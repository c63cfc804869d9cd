/// The options behind the `?` of a URL.
extension RedisConfiguration {
    /// Applies an option of a URL. Besides our own ones these are the options of redis-py's `from_url`, so that one
    /// URL serves Python programs and Holdfast:
    ///
    /// | option | effect |
    /// | --- | --- |
    /// | `username`, `password` | the credentials; a `+` in this password is a space |
    /// | `socket_connect_timeout` | ``connectTimeout`` |
    /// | `socket_timeout` | ``commandTimeout`` |
    /// | `health_check_interval` | ``idleCheckInterval`` |
    /// | `decode_responses`, `encoding`, `max_connections`, … | none: they are about redis-py itself |
    ///
    /// - Returns: Why the option cannot be used; nil when it was applied.
    mutating func take(option name: String, _ value: String) -> String? {
        switch name {
        case "db":
            guard let number = Int(value), number >= 0 else { return "db=\(value) is no database number" }
            database = number
        case "client_name": clientName = value
        case "username": username = value.isEmpty ? nil : value
        case "password": password = value
        case "replicas":
            guard let number = Int(value), (0...100).contains(number) else {
                return "replicas=\(value) is no number from 0 to 100"
            }
            replicas = number
        case "partitions":
            guard let nodes = partition?.nodes else { return "partitions needs the scheme redis+cluster" }
            guard let number = Int(value), (1...RedisPartition.maximumCount).contains(number) else {
                return "partitions=\(value) is no number from 1 to \(RedisPartition.maximumCount)"
            }
            partition = RedisPartition(nodes: nodes, count: number)
        case "replica_timeout":
            guard let seconds = Double(value), (0.001...3600).contains(seconds) else {
                return "replica_timeout=\(value) is no number of seconds from 0.001 to 3600"
            }
            replicaTimeout = .seconds(seconds)
        case "failover_timeout":
            guard let seconds = Double(value), (0...3600).contains(seconds) else {
                return "failover_timeout=\(value) is no number of seconds from 0 to 3600"
            }
            failoverTimeout = .seconds(seconds)
        case "sentinel_username", "sentinel_password":
            guard sentinels != nil else { return "\(name) needs the scheme redis+sentinel" }
            if name == "sentinel_password" { sentinels?.password = value } else { sentinels?.username = value }
        case "version_days":
            guard let days = Int(value), (1...3650).contains(days) else {
                return "version_days=\(value) is no whole number from 1 to 3650"
            }
            versionDays = days
        case "crash", "power_failure":
            guard value == "accept" else { return "\(name) can only be accept" }
            if name == "crash" { acceptsCrash = true } else { acceptsPowerFailure = true }
        case "eviction" where value == "accept": acceptsEviction = true
        case "eviction", "failover":
            guard value == "never" else {
                return "\(name) can only be never" + (name == "eviction" ? " or accept" : "")
            }
            if name == "eviction" { neverEvicts = true } else { neverFailsOver = true }
        case "socket_connect_timeout", "socket_timeout", "timeout", "health_check_interval":
            return take(time: name, value)
        case "ssl_cert_reqs", "ssl_check_hostname": return Self.refusal(ofCheck: name, value)
        case "ssl_ca_certs", "ssl_ca_path", "ssl_certfile", "ssl_keyfile":
            return "\(name) is not read from a URL; give the file with --tls-ca, --tls-cert or --tls-key, "
                + "in a variable such as HOLDFAST_TLS_CA, as Client(tls_ca=…) in Python, or to RedisTLS in Swift"
        case let name where Self.optionsOfRedisPy.contains(name): break
        default: return "the option \(name) is unknown"
        }
        return nil
    }

    /// Why an option about the check of the server's certificate cannot be used; nil if it wants the check.
    package static func refusal(ofCheck name: String, _ value: String) -> String? {
        let accepted = name == "ssl_cert_reqs" ? ["required", "cert_required"] : ["true", "yes", "1"]
        if accepted.contains(value.lowercased()) { return nil }
        return "\(name)=\(value) would turn off the check of the server's certificate, which is always made"
    }

    private mutating func take(time name: String, _ value: String) -> String? {
        // Python's None and 0 mean no limit; ours stay, for a dead server must be noticed.
        if ["none", "0", "0.0", ""].contains(value.lowercased()) { return nil }
        guard let seconds = Double(value), seconds > 0, seconds <= 86_400 else {
            return "\(name)=\(value) is no number of seconds"
        }
        switch name {
        case "socket_connect_timeout": connectTimeout = .seconds(seconds)
        case "socket_timeout": commandTimeout = .seconds(seconds)
        case "health_check_interval": idleCheckInterval = .seconds(seconds)
        default: break
        }
        return nil
    }

    /// Options that say how redis-py itself works, and change nothing here.
    private static let optionsOfRedisPy: Set<String> = [
        "decode_responses", "encoding", "encoding_errors", "max_connections", "protocol", "retry_on_error",
        "retry_on_timeout", "socket_keepalive", "socket_read_size",
    ]

    /// Whether the host is an IPv6 address without brackets, where address and port cannot be told apart.
    static func hasBareIPv6(_ url: String) -> Bool {
        guard let start = url.firstRange(of: "://")?.upperBound else { return false }
        let authority = url[start...].prefix { !"/?#".contains($0) }
        let host = authority.split(separator: "@", omittingEmptySubsequences: false).last ?? ""
        return host.count(where: { $0 == ":" }) > 1 && host.allSatisfy { $0.isHexDigit || $0 == ":" || $0 == "." }
    }
}
