import Foundation
package import HoldfastRedis

/// A reason why a server may not be a lock node that can be tested, as one sentence.
package struct ServerSuspicion: Sendable, Hashable, CustomStringConvertible {
    package enum Kind: Sendable, Hashable {
        case silent
        /// The server is a member of a Redis Cluster, or a sentinel.
        case mode
        case replica
        /// The same server is listed twice, under different addresses.
        case repeated
        /// The server contains other data.
        case foreignData
    }

    package var kind: Kind
    /// The server's position in the list, from 1.
    package var node: Int
    package var sentence: String

    package var description: String { "node-\(node): \(sentence)" }

    /// The result of the examination.
    package struct Report: Sendable, Hashable {
        package var suspicions: [ServerSuspicion] = []
        /// The number of servers that answered.
        package var reachable = 0
    }

    /// Keys that are looked at, so that a large database is not read through.
    private static let sample = 2000

    /// Reads the identity and the keys of each server. It changes nothing.
    package static func examine(_ servers: [RedisConfiguration], transport: any ByteTransport) async -> Report {
        var report = Report()
        var seen: [String: Int] = [:]
        for (index, server) in servers.enumerated() {
            let node = index + 1
            let client = RedisClient(server, transport: transport)
            do throws(RedisError) {
                let info = try await client.ready(within: .seconds(5))
                report.reachable += 1
                for (kind, sentence) in try await doubts(client, info) {
                    report.suspicions.append(ServerSuspicion(kind: kind, node: node, sentence: sentence))
                }
                // Other libraries may work for a user who must not call INFO.
                let identity = info.runID.isEmpty ? server.address.description : info.runID
                if let earlier = seen[identity] {
                    let sentence = "it is the same server as node-\(earlier)"
                    report.suspicions.append(ServerSuspicion(kind: .repeated, node: node, sentence: sentence))
                }
                seen[identity] = node
            } catch {
                let sentence = "it does not answer (\(error.message))"
                report.suspicions.append(ServerSuspicion(kind: .silent, node: node, sentence: sentence))
            }
            await client.close()
        }
        return report
    }

    private static func doubts(
        _ client: RedisClient, _ info: ServerInfo
    ) async throws(RedisError) -> [(Kind, String)] {
        var doubts: [(Kind, String)] = []
        if info.mode != "standalone" { doubts.append((.mode, "it runs as \(info.mode), not as a server of its own")) }
        let replication = RedisCommand("INFO", "replication").idempotent
        if !info.runID.isEmpty, try await client.send(replication).text?.contains("role:slave") == true {
            doubts.append((.replica, "it is a replica, which forgets locks at a failover"))
        }
        let size = try await client.send(RedisCommand("DBSIZE").idempotent).integer ?? 0
        if let foreign = try await foreignKey(client) {
            let sentence = "it keeps \(size) keys, such as '\(foreign)': that looks like a store, not like a lock node"
            doubts.append((.foreignData, sentence))
        }
        return doubts
    }

    /// A key that is neither ours nor left by an earlier verification.
    private static func foreignKey(_ client: RedisClient) async throws(RedisError) -> String? {
        var cursor = "0"
        var looked = 0
        repeat {
            let command = RedisCommand("SCAN", RedisArgument(cursor), "COUNT", 500)
            guard let page = try await client.send(command.idempotent).array, page.count == 2 else { return nil }
            let keys = (page[1].array ?? []).compactMap(\.text)
            if let foreign = keys.first(where: { !isOwn($0) }) { return foreign }
            looked += max(keys.count, 500)
            cursor = page[0].text ?? "0"
        } while cursor != "0" && looked < sample
        return nil
    }

    private static func isOwn(_ key: String) -> Bool {
        key.hasPrefix("holdfast:") || key.contains(Verification.lockPrefix)
    }
}
