/// What a server reports about itself when a connection is made.
public struct ServerInfo: Sendable, Hashable {
    /// The incarnation of the server process: 40 hexadecimal digits, new at every start. A lock node with a new
    /// incarnation may have forgotten its promises. Empty if the server does not tell it.
    public var runID: String
    /// The version of Redis, or of a compatible server, such as `7.0.15`. Empty if the server does not tell it.
    public var version: String
    /// The time since the process started, in whole seconds.
    public var uptime: Duration
    /// `standalone`, `cluster` or `sentinel`.
    public var mode: String

    /// Parses the reply to `INFO server`; nil if it contains no run id.
    public init?(info text: String) {
        self.init(fields: Self.fields(of: text))
        if runID.isEmpty { return nil }
    }

    /// Nil without a version. Some compatible servers have no run id, which only lock nodes need.
    init?(fields: [String: String]) {
        guard let version = fields["redis_version"], !version.isEmpty else { return nil }
        runID = fields["run_id"] ?? ""
        self.version = version
        uptime = .seconds(fields["uptime_in_seconds"].flatMap { Int64($0) } ?? 0)
        // Valkey 8 and later call it `server_mode`.
        mode = fields["redis_mode"] ?? fields["server_mode"] ?? "standalone"
    }

    /// Reads the reply to `HELLO 2`, which has no run id.
    init(hello reply: RedisReply) {
        self.init()
        let fields = reply.fields
        version = fields["version"] ?? version
        mode = fields["mode"] ?? mode
    }

    /// A server that forbids INFO.
    static let untold = ServerInfo()

    private init() { (runID, version, uptime, mode) = ("", "", .zero, "standalone") }

    /// Whether the version is older than `minimum`, such as `6.2`; false when the server did not tell it.
    func isOlder(than minimum: String) -> Bool {
        let own = version.split(separator: ".").map { Int($0) ?? 0 }
        guard !own.isEmpty else { return false }
        return own.lexicographicallyPrecedes(minimum.split(separator: ".").map { Int($0) ?? 0 })
    }

    /// Whether one script may use any keys with this prefix. On a node of a Redis Cluster that takes a hash tag.
    package func keepsTogether(_ prefix: String) -> Bool { mode != "cluster" || prefix.contains(/\{[^{}]+\}/) }

    /// The fields of a reply to `INFO`, for any section, by their names.
    public static func fields(of text: String) -> [String: String] {
        var fields: [String: String] = [:]
        // Splitting by characters is slow.
        let lines = Array(text.utf8).split { $0 == UInt8(ascii: "\r") || $0 == UInt8(ascii: "\n") }
        for line in lines where line.first != UInt8(ascii: "#") {
            guard let colon = line.firstIndex(of: UInt8(ascii: ":")) else { continue }
            fields[String(decoding: line[..<colon], as: UTF8.self)] = String(
                decoding: line[(colon + 1)...], as: UTF8.self)
        }
        return fields
    }
}
