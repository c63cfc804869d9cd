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
    var promotion: PromotionOrder = PromotionOrder()

    /// - Throws: Also if the server is no Sentinel, or does not know the name.
    package static func read(_ name: String, from sentinel: RedisClient) async throws(RedisError) -> SentinelReport {
        // While the other replicas are reconfigured, only the second command names the new primary.
        let replies: [Result<RedisReply, RedisError>] = try await sentinel.pipeline([
            RedisCommand("SENTINEL", "MASTER", RedisArgument(name)),
            RedisCommand("SENTINEL", "GET-MASTER-ADDR-BY-NAME", RedisArgument(name)),
            RedisCommand("SENTINEL", "REPLICAS", RedisArgument(name)),
        ])
        let fields: [String: String]
        do { fields = try replies[0].get().fields } catch { throw explained(error, name: name) }
        // An ACL may forbid the list, and `replica-announced no` hides a replica from it.
        if case .failure(let error) = replies[2], error.code != .server { throw error }
        let listed: [[String: String]] = ((try? replies[2].get())?.array ?? []).map(\.fields)
        guard let address = try replies[1].get().array, address.count == 2, let host = address[0].text,
            let port = address[1].integer, let epoch = fields["config-epoch"].flatMap({ Int64($0) })
        else { throw RedisError(.unexpectedReply, .answered, "the Sentinel names no primary", server: sentinel.server) }
        let primary: RedisAddress = .tcp(host: host, port: Int(clamping: port))
        // Until a failover has ended, the list contains the promoted replica.
        let promotion: PromotionOrder = PromotionOrder(
            replicas: listed.compactMap(replica).filter { $0.address != primary },
            isComplete: listed.count >= fields["num-slaves"].flatMap { Int($0) } ?? 0)
        return SentinelReport(
            primary: primary, epoch: epoch,
            isFailingOver: fields["failover-state"].map { !["reconf_slaves", "update_config"].contains($0) } ?? false,
            quorum: fields["quorum"].flatMap { Int($0) } ?? 1,
            sentinels: (fields["num-other-sentinels"].flatMap { Int($0) } ?? 0) + 1, promotion: promotion)
    }

    /// Nil for a replica that does not answer the Sentinel.
    private static func replica(_ fields: [String: String]) -> PromotionOrder.Replica? {
        let flags: Set<Substring> = Set(fields["flags"]?.split(separator: ",") ?? [])
        guard flags.isDisjoint(with: ["s_down", "o_down", "disconnected"]), let host = fields["ip"],
            let port = fields["port"].flatMap({ Int($0) }),
            let priority = (fields["slave-priority"] ?? fields["replica-priority"]).flatMap({ Int($0) })
        else { return nil }
        return PromotionOrder.Replica(
            address: .tcp(host: host, port: port), priority: priority, isLinked: fields["master-link-status"] == "ok")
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
