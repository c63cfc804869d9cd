import HoldfastRedis

extension LockScripts {
    /// Lua computes exactly only below 2^53.
    private static let tokenLimit: Int64 = (1 << 53) - 1
    /// The high-water mark is written so far in advance.
    private static let highStep: Int = 1024

    /// The keys, fields, replies and conditions that every lock script may use.
    static let names: LuaNames = [
        LockKeys.luaNames, Vote.luaNames, .cases("reply", of: LockReply.self),
        .cases("nodeField", of: NodeField.self),
        .cases("storeReply", of: StoreReply.self), .cases("choiceField", of: ChoiceField.self),
        .cases("choiceWord", of: ChoiceWord.self), .cases("reservationField", of: ReservationField.self),
        .cases("versionField", of: VersionField.self), .cases("epochField", of: EpochField.self),
        StandingRecord.names("request", of: "request", from: 1), callNames, notes, ticketNames, versionNames,
        storeNames,
    ].reduce(.none, +)

    /// The names of a script with these parameters.
    static func names(with parameters: (some ScriptParameter).Type) -> LuaNames { names + parameters.names(from: 1) }

    /// The keys of a script for one lock, for the node alone, and for a store.
    static let keysOfLock: LuaNames = .list("key", of: "KEYS", ["lock", "counter", "node"])
    static let keysOfNode: LuaNames = .list("key", of: "KEYS", ["node"])
    static let keysOfStore: LuaNames = .list("key", of: "KEYS", ["choice", "node"])

    /// The reply of SCAN.
    static let scanStep: LuaNames = .list("step", of: "step", ["cursor", "keys"])

    private static let callNames: LuaNames = .macros([
        // A call that needs the node's vote ends with these two.
        "nodeKey": "KEYS[#KEYS]",
        "runAndView": "ARGV[#ARGV]",
        "runID": "$withoutView($runAndView)",
        "withoutView": "string.match(@1, '^%S*')",
        // A call for several names has the keys of all locks, and then those of all counters.
        "nameCount": "(#KEYS - 1) / 2",
        "lock": "KEYS[@1]",
        "counter": "KEYS[names + @1]",
        "tokenLimit": "\(tokenLimit)",
        "highStep": "\(highStep)",
        "revoked": "\(LuaNames.quoted(revokedMark)) .. @1",
        "readersType": "'zset'",
        "hasNoReaders": "redis.call('ZCARD', @1) == 0",
        "writerTokenAbove": "@1 + 2 - @1 % 2",
        "unknownTime": "-1",
        "renewed": "0",
    ])

    private static let notes: LuaNames = .notes([
        "vote.floor": "The node issues no token at or below its floor.",
        "vote.high": "The high-water mark: no token of the node is above it.",
        "vote.voter": "The run id of the server process that may vote. A restart gives the server another one.",
        "vote.isOfStore": "Whether the node is a store, whose maximum TTL has a plus sign.",
        "runID": "The run id of the server to which the client is connected. It begins the last argument.",
        "runAndView": "The run id, and behind it the client's cluster and the servers whose votes it counts.",
        "key.members": "The identity of the latest server that the node knows, for each place that has had several.",
        "hasForgotten": "Whether the server has evicted keys or was promoted since its admission. It keeps its run id.",
        "semaphore": "The key of a slot's semaphore. Other locks have no such argument.",
        "revoked": "The owner value that an operator's revocation leaves in place of this one.",
        "readersType": "The type of a lock's key while readers share it. A writer's key is a string.",
        "isReadersTicket": "Whether a reader waits with this ticket.",
        "writerTokenAbove": "The next even number. Writers have even tokens, and readers have odd ones.",
        "dropVersion": "A plain holder may write at any moment, so the name loses its version. Others begin with v.",
        "renewed": "A single integer means that the step is done. A refusal is a pair of a code and a value.",
    ])
}
