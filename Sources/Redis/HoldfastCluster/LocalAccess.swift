/// How clients reach the servers of a local cluster. Every user of the machine can connect to their ports, so they
/// share a password, which only the owner of the cluster's directory can read.
struct LocalAccess: Sendable, Hashable, Codable {
    /// Nil for throw-away servers.
    var password: String?
    var storeFsync: AppendFsync

    var settings: [ServerSetting] {
        password.map { [ServerSetting("requirepass", $0), ServerSetting("masterauth", $0)] } ?? []
    }

    /// A URL without options, which other Redis clients take too. `redis-cli` needs the user's name in it.
    func url(_ scheme: String = "redis", ports: [Int]) -> String {
        "\(scheme)://\(password.map { "default:\($0)@" } ?? "")\(ports.map { "127.0.0.1:\($0)" }.joined(separator: ","))"
    }

    /// Adds options to the URL of a store. A user who has chosen less than `always` has accepted a power failure.
    func storeURL(_ url: String, options: [String] = []) -> String {
        let all = options + (storeFsync == .always ? [] : ["power_failure=accept"])
        return all.isEmpty ? url : url + "?" + all.joined(separator: "&")
    }
}
