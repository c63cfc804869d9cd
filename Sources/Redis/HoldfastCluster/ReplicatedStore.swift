import Foundation
import HoldfastRuntime

/// A store with replicas and Sentinels: the ports of its members, and the settings with which each joins the others.
///
/// The Sentinels record every failover in their configuration files. A member that starts reads its role there, so a
/// former primary comes back as a replica, also after all servers were stopped.
struct ReplicatedStore: Sendable {
    /// The name under which the Sentinels monitor the primary.
    static let name: String = "holdfast"
    static let sentinels: Int = 3

    let directory: String
    let storePorts: [Int]
    let sentinelPorts: [Int]
    /// The primary's port, if the Sentinels' files name none of ``storePorts``.
    let firstPrimary: Int
    let failureTimeout: Duration

    /// The URL for clients.
    static func url(sentinelPorts: [Int], _ access: LocalAccess) -> String {
        access.storeURL(
            access.url("redis+sentinel", ports: sentinelPorts) + "/\(name)",
            options: access.password.map { ["sentinel_password=\($0)"] } ?? [])
    }

    /// The lines of a member's configuration file that give it its role.
    func lines(for role: MemberRole, port: Int, password: String?) -> [String] {
        let record: SentinelRecord = SentinelRecord(directory: directory)
        let primary: Int = record.primary.flatMap { storePorts.contains($0) ? $0 : nil } ?? firstPrimary
        switch role {
        case .lockNode: return []
        case .store:
            // By default a primary waits 5 s for further replicas before it sends its data.
            return ["repl-diskless-sync-delay 0"] + (port == primary ? [] : ["replicaof 127.0.0.1 \(primary)"])
        case .sentinel:
            let name: String = Self.name
            // A Sentinel would discover the others only after seconds, and could not fail over until then.
            let replicas: [String] = storePorts.filter { $0 != primary }.map { "known-replica \(name) 127.0.0.1 \($0)" }
            let others: [String] = sentinelPorts.filter { $0 != port }.map {
                "known-sentinel \(name) 127.0.0.1 \($0) \(Self.identity(of: $0))"
            }
            let own: [String] = [
                "myid \(Self.identity(of: port))", "monitor \(name) 127.0.0.1 \(primary) \(Self.sentinels / 2 + 1)",
                "down-after-milliseconds \(name) \(failureTimeout.milliseconds)",
                "failover-timeout \(name) \(failureTimeout.milliseconds * 3)",
                "config-epoch \(name) \(record.configurationEpoch)", "current-epoch \(record.currentEpoch)",
                // It may have voted in this epoch before it was stopped, and must not vote again.
                "leader-epoch \(name) \(record.currentEpoch)",
            ]
            let credentials: [String] = password.map { ["auth-pass \(name) \($0)"] } ?? []
            return (own + credentials + replicas + others).map { "sentinel \($0)" }
        }
    }

    private static func identity(of port: Int) -> String {
        String((String(repeating: "0", count: 40) + String(port)).suffix(40))
    }
}

/// The newest state in the configuration files of a cluster's Sentinels.
struct SentinelRecord {
    /// The primary's port; nil before the first start.
    private(set) var primary: Int?
    private(set) var configurationEpoch: Int = 0
    private(set) var currentEpoch: Int = 0

    init(directory: String) {
        for number in 1...ReplicatedStore.sentinels {
            let path: String = "\(directory)/sentinel-\(number)/redis.conf"
            let text: String = (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
            let lines: [[Substring]] = text.split(separator: "\n").map { $0.split(separator: " ") }
            func value(of setting: Substring, at place: Int) -> Int? {
                lines.first { $0.count > place && $0.starts(with: ["sentinel", setting]) }.flatMap { Int($0[place]) }
            }
            currentEpoch = max(currentEpoch, value(of: "current-epoch", at: 2) ?? 0)
            guard let port = value(of: "monitor", at: 4), let epoch = value(of: "config-epoch", at: 3),
                primary == nil || epoch > configurationEpoch
            else { continue }
            (primary, configurationEpoch) = (port, epoch)
        }
    }
}
