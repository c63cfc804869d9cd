package import HoldfastRedis

/// What a server has done since it was started, as `INFO` tells it. All of its clients count.
package struct ServerMeters: Sendable {
    /// Commands, those inside of scripts included.
    var commands: Int
    var connections: Int
    package var cpu: Duration

    /// Nil if the server or its ACL does not allow `INFO`.
    package init?(_ client: RedisClient) async throws {
        let fields: [String: String]
        do { fields = ServerInfo.fields(of: try await client.send(RedisCommand("INFO")).text ?? "") } catch {
            guard ["NOPERM", "ERR"].contains(error.serverPrefix) else { throw error }
            return nil
        }
        commands = fields["total_commands_processed"].flatMap(Int.init) ?? 0
        connections = fields["total_connections_received"].flatMap(Int.init) ?? 0
        cpu = .seconds(["used_cpu_sys", "used_cpu_user"].compactMap { fields[$0].flatMap(Double.init) }.reduce(0, +))
    }

    static func - (later: ServerMeters, earlier: ServerMeters) -> ServerMeters {
        var difference: ServerMeters = later
        difference.commands -= earlier.commands
        difference.connections -= earlier.connections
        difference.cpu -= earlier.cpu
        return difference
    }
}
