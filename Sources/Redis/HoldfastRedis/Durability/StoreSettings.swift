/// The settings that decide whether a server keeps its writes. A property is nil if the server hides it.
struct StoreSettings: Sendable, Hashable {
    var hasAppendOnlyFile: Bool?
    /// Whether the first rewrite of the append-only file is under way. If `CONFIG SET` has turned the file on, none
    /// exists before that rewrite ends. `INFO` does not tell that case from a server that has started empty.
    var isInFirstRewrite: Bool
    /// False if the server was started without one, so that a restart undoes `CONFIG SET`.
    var hasConfigurationFile: Bool?
    var fsync: String?
    var skipsFsyncInRewrites: Bool?
    var memory: ServerMemory?
    /// Whether replicas are connected, or the key of the commit barrier shows that the server has had some.
    var hasReplicas: Bool?

    /// Whether the fields of `INFO` show a rewrite of the append-only file that is under way or due.
    static func isRewriting(_ info: [String: String]) -> Bool {
        info["aof_rewrite_in_progress"] == "1" || info["aof_rewrite_scheduled"] == "1"
    }

    /// The commands whose replies, together with that to `INFO`, tell the settings.
    static func commands(for configuration: RedisConfiguration) -> [RedisCommand] {
        let settings = RedisCommand("CONFIG", "GET", "*append*")
        // A cluster lists the replicas that are away, and so needs no key to remember them.
        guard configuration.partition == nil else { return [settings] }
        return [settings, RedisCommand("EXISTS", RedisArgument(RedisConfiguration.barrierKey))]
    }

    /// - Parameters:
    ///   - info: The fields of `INFO`.
    ///   - replies: The replies to ``commands(for:)``. A command that the server has refused has nil or an error.
    init(info: [String: String], replies: [RedisReply?]) {
        let configuration = replies[0]?.fields ?? [:]
        hasAppendOnlyFile = info["aof_enabled"].map { $0 == "1" } ?? configuration["appendonly"].map { $0 == "yes" }
        isInFirstRewrite = info["aof_base_size"] == "0" && Self.isRewriting(info)
        hasConfigurationFile = info["config_file"].map { !$0.isEmpty }
        fsync = configuration["appendfsync"]
        skipsFsyncInRewrites = configuration["no-appendfsync-on-rewrite"].map { $0 == "yes" }
        memory = info["maxmemory_policy"] == nil || info["maxmemory"] == nil ? nil : ServerMemory(fields: info)
        let hasBarrierKey: Bool? = replies.count == 1 ? false : replies[1]?.integer.map { $0 == 1 }
        hasReplicas =
            switch info["role"] {
            case nil: hasBarrierKey == true ? true : nil
            case "master": StoreDiagnosis.Replica.list(in: info).isEmpty ? hasBarrierKey : true
            // A replica takes no writes, and so acknowledges none.
            default: false
            }
    }
}

extension StoreDiagnosis.Replica {
    /// The replicas in the fields of `INFO`, whose lines read `ip=10.0.0.2,port=6379,state=online,offset=14,lag=0`.
    static func list(in info: [String: String]) -> [Self] {
        (0..<(info["connected_slaves"].flatMap { Int($0) } ?? 0)).compactMap { index in
            let parts = info["slave\(index)"]?.split(separator: ",") ?? []
            func field(_ name: String) -> String {
                String(parts.first { $0.hasPrefix(name + "=") }?.dropFirst(name.count + 1) ?? "")
            }
            // A backup with `redis-cli --rdb` is listed too, but listens on no port.
            guard field("port") != "0" else { return nil }
            return Self(
                server: "\(field("ip")):\(field("port"))", isOnline: field("state") == "online",
                lagSeconds: Int(field("lag")) ?? 0)
        }
    }
}

extension RedisReply {
    /// The names and values that alternate in an array.
    package var fields: [String: String] {
        let parts: [String] = array?.map { $0.text ?? "" } ?? []
        var fields: [String: String] = [:]
        for index in stride(from: 1, to: parts.count, by: 2) { fields[parts[index - 1]] = parts[index] }
        return fields
    }
}
