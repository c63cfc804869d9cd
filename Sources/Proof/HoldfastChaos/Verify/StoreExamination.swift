package import HoldfastRedis

/// The reasons against using a server as the store for the values of a verification.
///
/// Existing data is not such a reason: a verification uses only its own keys there, and deletes them.
package struct StoreExamination: Sendable, Hashable {
    /// The reason why the server does not answer; nil if it answers.
    package var silence: String?
    package var version = ""
    /// The reasons, each as one sentence.
    package var doubts: [String] = []

    /// Reads the identity and the eviction policy of the server. It changes nothing.
    package static func of(_ server: RedisConfiguration, transport: any ByteTransport) async -> StoreExamination {
        let client = RedisClient(server, transport: transport)
        var examination = StoreExamination()
        do throws(RedisError) {
            let info = try await client.ready(within: .seconds(5))
            // A server without a run id has refused INFO.
            if !info.runID.isEmpty { examination.version = info.version }
            for section: RedisArgument in ["replication", "memory"] where !info.runID.isEmpty {
                let text = try await client.send(RedisCommand("INFO", section).idempotent).text ?? ""
                examination.doubts += doubts(ServerInfo.fields(of: text))
            }
            do throws(RedisError) {
                // Because of XX, it writes nothing.
                let trial: RedisArgument = RedisArgument(server.key("holdfast-verify/trial"))
                _ = try await client.send(RedisCommand("SET", trial, "v", "XX").idempotent)
            } catch  where error.code == .server {
                if ["NOREPLICAS", "MISCONF", "OOM"].contains(error.serverPrefix) {
                    examination.doubts.append("it refuses writes (\(error.message))")
                }
            }
            if info.mode != "standalone", server.partition == nil {
                examination.doubts.append("it runs as \(info.mode): its keys may lie on several servers")
            }
            if let major = info.version.split(separator: ".").first.flatMap({ Int($0) }), major < 5 {
                examination.doubts.append("it is version \(info.version), and fenced values need 5.0")
            }
        } catch { examination.silence = error.message }
        await client.close()
        return examination
    }

    /// - Parameter info: Of a section of INFO.
    static func doubts(_ info: [String: String]) -> [String] {
        var doubts: [String] = []
        if info["role"] == "slave" { doubts.append("it is a replica, which takes no writes") }
        if let policy = info["maxmemory_policy"], policy != "noeviction", (info["maxmemory"] ?? "0") != "0" {
            doubts.append(
                "it evicts keys when its memory is full (\(policy)): a value that it drops looks like a lost one")
        }
        return doubts
    }
}
