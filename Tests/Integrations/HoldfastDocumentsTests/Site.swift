import Foundation
import HoldfastAgents
import HoldfastProcess
import HoldfastRedis
import HoldfastTesting
import TestWorld
import Testing

/// Servers, and folders that stand for machines which share only those.
struct Site {
    let directory: String
    let servers: TestCluster

    var runs: AgentRuns { AgentRuns(servers.store) }
    var store: RedisClient { servers.store }
    var storeURL: String { servers.storeURL }

    static func with(_ body: (Site) async throws -> Void) async throws {
        try await withTemporaryDirectory { directory in
            try await TestCluster.with { try await body(Site(directory: directory, servers: $0)) }
        }
    }

    func write(_ path: String, _ text: String) throws {
        let file = URL(filePath: "\(directory)/\(path)")
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try text.write(to: file, atomically: true, encoding: .utf8)
    }

    /// Gives the machines `a` and `b` an agent file whose model makes these calls, one in each turn.
    func agent(_ name: String, _ fields: String = "", calls: (String, JSONValue)...) throws {
        let turns: [JSONValue] = calls.map { ["calls": [["tool": .string($0), "arguments": $1]]] }
        for machine in ["a", "b"] {
            try write(
                "\(machine)/agents/\(name).json", JSONValue.object(["turns": .array(turns + [["say": "Done."]])]).text)
            try write("\(machine)/agents/\(name).yml", "name: \(name)\nmodel: scripted:\(name).json\n\(fields)\n")
        }
    }

    /// Runs `holdfast` on a machine, and requires its success.
    @discardableResult
    func holdfast(_ line: String, on machine: String = "a") async throws -> Invocation {
        let result = try await attempt(line, on: machine)
        try #require(result.status.isSuccess, "\(line): \(result.error)")
        return result
    }

    func attempt(_ line: String, on machine: String = "a") async throws -> Invocation {
        try await Invocation.run(
            line.split(separator: " ").map(String.init), in: "\(directory)/\(machine)",
            variables: ["HOLDFAST_STORE": servers.storeURL, "HOLDFAST_NODES": servers.nodeURLs.joined(separator: ",")])
    }

    /// Runs a worker on a machine until it has nothing to do.
    @discardableResult
    func work(on machine: String, _ options: String = "") async throws -> Invocation {
        try await holdfast("worker agents --agents ./agents --burst \(options)", on: machine)
    }

    func status(_ run: String) async throws -> RunStatus? { try await runs.info(run)?.status }

    func results(of run: String) async throws -> [JSONValue] {
        try await runs.entries(of: run).compactMap {
            if case .ended(_, .succeeded(let result), _) = $0.event { result } else { nil }
        }
    }

    /// The days until a run's journal expires.
    func days(of run: String) async throws -> Int64 {
        ((try await servers.store.send(RedisCommand("TTL", RedisArgument("rq:hf:journal:\(run)"))).integer ?? 0) + 3600)
            / 86_400
    }
}
