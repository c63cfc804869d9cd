package import HoldfastRedis

extension Lua {
    /// The keys, fields, statuses and replies that every script of jobs may use.
    package static let names: LuaNames = [
        JobKey.luaNames(registries: RQKeys.Registry.allCases.map(\.rawValue)), JobRecordField.luaNames,
        .cases("status", of: JobStatus.self),
        .cases("reply", of: JobReply.self), .cases("resultField", of: ResultField.self),
        .cases("executionField", of: ExecutionField.self), .cases("workerField", of: WorkerField.self),
        .cases("limitField", of: LimitField.self), .constants("resultType", resultTypes),
        .macros(["prefix": "ARGV[1]", "isCluster": "KEYS[1]", "isNegative": "string.byte(@1) == \(UInt8(ascii: "-"))"]),
        .macros(["failureKeep": "span(field(@1, $field.failureTTL), 31536000)"]),
        .notes([
            "isCluster": "Only a client of a Redis Cluster declares a key.",
            "field.startedAt": "Empty until the job starts, also if Python has used an ended job's id again.",
            "field.suspect": "1 if the job has seen several workers die. A worker runs one such job at a time.",
        ]),
        .list("page", of: "page", ["cursor", "members"]),
        .list("arg", of: "ARGV", from: 2, []),
    ].reduce(.none, +)

    private static var resultTypes: [String: String] {
        let types: [JobResult.Outcome] = [.successful, .failed, .stopped, .retried, .maximumRetriesExceeded]
        return Dictionary(uniqueKeysWithValues: types.map { ("\($0)", "'\($0.rawValue)'") })
    }

    /// The names of a script with these parameters, which follow the prefix.
    static func names(with parameters: (some ScriptParameter).Type) -> LuaNames { names + parameters.names(from: 2) }
}
