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
        StandingRecord.names("request", of: "request", from: 1), callNames, ticketNames, versionNames, storeNames,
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
        "runID": "ARGV[#ARGV]",
        // A call for several names has the keys of all locks, and then those of all counters.
        "nameCount": "(#KEYS - 1) / 2",
        "lock": "KEYS[@1]",
        "counter": "KEYS[names + @1]",
        "tokenLimit": "\(tokenLimit)",
        "highStep": "\(highStep)",
        // The member that a waiting writer of an earlier release leaves among the readers.
        "writerMark": "'writer'",
    ])
}
