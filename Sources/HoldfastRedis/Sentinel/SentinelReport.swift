/// One Sentinel's report about the primary.
package struct SentinelReport: Sendable, Hashable {
    package var primary: RedisAddress
    /// Each failover raises this number, so the report with the highest one is the newest.
    package var epoch: Int64
    /// Whether this Sentinel has begun a failover and has not promoted a replica yet.
    package var isFailingOver: Bool
    /// How many Sentinels must agree that the primary is down.
    package var quorum: Int = 1
    /// How many Sentinels this one knows, itself included.
    package var sentinels: Int = 1

    /// - Throws: Also if the server is no Sentinel, or does not know the name.
    package static func read(_ name: String, from sentinel: RedisClient) async throws(RedisError) -> SentinelReport {
        // While the other replicas are reconfigured, only the second command names the new primary.
        let replies: [Result<RedisReply, RedisError>] = try await sentinel.pipeline([
            RedisCommand("SENTINEL", "MASTER", RedisArgument(name)),
            RedisCommand("SENTINEL", "GET-MASTER-ADDR-BY-NAME", RedisArgument(name)),
        ])
        let parts: [String]
        do { parts = try replies[0].get().array?.map { $0.text ?? "" } ?? [] } catch {
            throw explained(error, name: name)
        }
        var fields: [String: String] = [:]
        for index in stride(from: 1, to: parts.count, by: 2) { fields[parts[index - 1]] = parts[index] }
        guard let address = try replies[1].get().array, address.count == 2, let host = address[0].text,
            let port = address[1].integer, let epoch = fields["config-epoch"].flatMap({ Int64($0) })
        else { throw RedisError(.unexpectedReply, .answered, "the Sentinel names no primary", server: sentinel.server) }
        return SentinelReport(
            primary: .tcp(host: host, port: Int(clamping: port)), epoch: epoch,
            isFailingOver: fields["failover-state"].map { !["reconf_slaves", "update_config"].contains($0) } ?? false,
            quorum: fields["quorum"].flatMap { Int($0) } ?? 1,
            sentinels: (fields["num-other-sentinels"].flatMap { Int($0) } ?? 0) + 1)
    }

    private static func explained(_ error: RedisError, name: String) -> RedisError {
        guard error.code == .server else { return error }
        let message: String =
            if error.message.contains("No such") {
                "the Sentinel knows no primary named \(name): 'SENTINEL MASTERS' lists the names"
            } else if error.message.hasPrefix("ERR unknown command") {
                "the server is no Sentinel: give the Sentinels' ports, usually 26379, or use redis://"
            } else {
                "the Sentinel does not name the primary (\(error.message))"
            }
        return RedisError(.handshakeRefused, .notSent, message, server: error.server)
    }
}
