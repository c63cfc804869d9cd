import HoldfastRedis

/// The facts about one node, without any judgement.
struct NodeFacts: Sendable {
    struct Clock: Sendable, Hashable {
        /// The node's time minus this machine's time.
        var ahead: Duration
        /// Half of the round trip. The difference is at most this much wrong.
        var uncertainty: Duration
    }

    struct Census: Sendable, Hashable {
        struct Oddity: Sendable, Hashable {
            var key: String
            var what: String
        }

        var locks = 0
        var counters = 0
        /// The first keys that do not belong there.
        var odd: [Oddity] = []
        /// False if there were too many keys to check all of them.
        var isComplete = false
    }

    let index: Int
    let configuration: RedisConfiguration
    /// Why the node did not answer as a Redis server. Nothing else is known then.
    var failure: RedisError?
    /// Why the node stopped answering during the examination. The facts are then incomplete.
    var interruption: RedisError?
    var server: ServerInfo?
    /// The fields of INFO's sections; empty if the command is forbidden.
    var info: [String: String] = [:]
    /// The settings by name; nil if CONFIG is forbidden.
    var settings: [String: String]?
    var roundTrips: [Duration] = []
    /// The clock at the beginning and at the end of the examination.
    var clocks: [Clock] = []
    var record: NodeRecord?
    /// Why the record could not be read: another type of key, or no permission.
    var recordFailure: RedisError?
    /// Whether the record has fields that make no sense.
    var isRecordDamaged = false
    var evictionHazard: EvictionHazard?
    var syncsEveryWrite = false
    var ownName = ""
    var isUsedOtherwise: Bool = false
    var census: Census?
    /// The commands that the scripts need and this user may not call.
    var denied: [String] = []
    /// Why the node refuses a write.
    var writeFailure: RedisError?
    /// Why its keys could not be counted.
    var censusFailure: RedisError?

    /// Whether it answered, and was able to show its record.
    var isPresent: Bool { failure == nil && (interruption == nil || record != nil) }
    var scriptFailure: RedisError?

    init(index: Int, configuration: RedisConfiguration) {
        self.index = index
        self.configuration = configuration
    }

    /// The facts for the admission rule; nil if the record or the server could not be read.
    var forAdmission: AdmissionRule.Node? {
        guard let record, let server, !isRecordDamaged else { return nil }
        return AdmissionRule.Node(
            record: record, index: index, runID: server.runID, uptime: server.uptime, syncsEveryWrite: syncsEveryWrite,
            ownName: ownName, neverFailsOver: configuration.neverFailsOver, address: "\(configuration.address)",
            isUsedOtherwise: isUsedOtherwise)
    }

    func number(_ field: String) -> Int64? { info[field].flatMap { Int64($0) } }

    var isLoopback: Bool {
        switch configuration.address {
        case .unix: true
        case .tcp(let host, _): host == "localhost" || host == "::1" || host.hasPrefix("127.")
        }
    }

    /// The clock at the beginning of the examination.
    var clock: Clock? { clocks.first }

    /// Valkey reports the Redis version that it is compatible with, and its own beside it.
    var version: String? { info["valkey_version"] ?? server?.version }

    /// The command line that runs `command` at this node with `redis-cli`.
    func shell(_ command: String) -> String { configuration.shellCommand(command) }
}
