/// One line of a server's configuration file.
public struct ServerSetting: Sendable, Hashable, Codable {
    public var name: String
    /// The value as it is written in the file. It is quoted only if it is empty or contains white space.
    public var value: String

    public init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }

    /// The settings that every lock node needs, wherever it runs: it keeps its promises on disk and never evicts keys.
    ///
    /// After a restart, the server's name proves that the data is its own, and not that of a promoted replica. The
    /// nodes of one cluster may share the name, because each node also knows its place in the cluster. A replica of a
    /// node must have a different name.
    public static func lockNode(fsync: AppendFsync = .always) -> [ServerSetting] {
        durable(fsync) + [name("node")]
    }

    /// A name for a lock node.
    static func name(_ name: String) -> ServerSetting { ServerSetting("syslog-ident", "holdfast-\(name)") }

    /// The settings of every store. They are the same as for lock nodes, and records are stored compactly.
    public static func store(fsync: AppendFsync = .always) -> [ServerSetting] { durable(fsync) + compact }

    /// Of a finished job a record and its result stay, hundreds of bytes each. By default Redis gives a stream room for
    /// 4 KiB at once, and each field of a hash memory of its own as soon as one is longer than 64 bytes: 6 KB a job
    /// instead of 2. The second one goes by its old name, which every version knows.
    private static let compact = [
        ServerSetting("stream-node-max-bytes", "512"), ServerSetting("hash-max-ziplist-value", "512"),
    ]

    private static func durable(_ fsync: AppendFsync) -> [ServerSetting] {
        [
            ServerSetting("appendonly", "yes"),
            ServerSetting("appendfsync", fsync.rawValue),
            // Otherwise a rewrite of the file in the background would suspend `always`.
            ServerSetting("no-appendfsync-on-rewrite", "no"),
            // No snapshots: a restart from one would be a roll-back.
            ServerSetting("save", ""),
            ServerSetting("maxmemory-policy", "noeviction"),
        ]
    }

    /// Additional settings for servers on this machine: only this machine can connect to them.
    public static let local: [ServerSetting] = [
        ServerSetting("bind", "127.0.0.1"),
        ServerSetting("protected-mode", "yes"),
        ServerSetting("daemonize", "no"),
    ]

    /// A line of redis.conf.
    var line: String { "\(name) \(quotedValue)" }

    private var quotedValue: String {
        let plain = value.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && !"\"'\\#".utf8.contains($0) }
        if plain, !value.isEmpty { return value }
        var quoted = "\""
        for byte in value.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): quoted += "\\" + String(UnicodeScalar(byte))
            case 0x20..<0x7F: quoted += String(UnicodeScalar(byte))
            default: quoted += "\\x" + (byte < 16 ? "0" : "") + String(byte, radix: 16)
            }
        }
        return quoted + "\""
    }
}
