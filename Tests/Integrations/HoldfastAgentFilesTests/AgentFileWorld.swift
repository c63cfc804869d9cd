import Foundation
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastHTTP
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastTesting
import TestWorld
import Testing

/// Three lock nodes, a store and a folder for agent files.
struct AgentFileWorld: Sendable {
    let folder: String
    let workshop: AgentWorkshop
    let runs: AgentRuns
    let store: RedisClient
    let locks: LockCluster
    /// The URLs of the store and of the lock nodes.
    private let servers: [String]

    static func run(
        variables: [String: String] = [:], _ body: @escaping @Sendable (AgentFileWorld) async throws -> Void
    ) async throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        try await TestCluster.with { servers in
            var configuration = HTTPConfiguration()
            configuration.usesProxyFromEnvironment = false
            let http = HTTPClient(configuration)
            let workshop = AgentWorkshop(store: servers.store, locks: servers.locks, http: http, who: "test") {
                variables[$0]
            }
            let world = AgentFileWorld(
                folder: folder.path, workshop: workshop, runs: AgentRuns(servers.store), store: servers.store,
                locks: servers.locks, servers: [servers.storeURL, servers.nodeURLs.joined(separator: ",")])
            let result: Result<Void, any Error>
            do { result = .success(try await body(world)) } catch { result = .failure(error) }
            await http.close()
            try result.get()
        }
    }

    func write(_ name: String, _ text: String) throws -> String {
        let path = "\(folder)/\(name)"
        try text.write(toFile: path, atomically: true, encoding: .utf8)
        if !name.hasSuffix(".yml") {
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
        }
        return path
    }

    /// Writes `server.py`, which serves tools over MCP.
    /// - Parameter answer: What each of them answers, in Python.
    func writeServer(of tools: String..., properties: JSONValue? = nil, answer: String) throws {
        let schema: JSONValue = properties.map { ["type": "object", "properties": $0] } ?? ["type": "object"]
        _ = try write(
            "server.py",
            """
            #!/usr/bin/env python3
            import json, os, sys
            for line in sys.stdin:
                call = json.loads(line)
                if "id" not in call:
                    continue
                answer = {"jsonrpc": "2.0", "id": call["id"]}
                if call["method"] == "initialize":
                    answer["result"] = {"protocolVersion": "2025-06-18", "capabilities": {"tools": {}},
                                        "serverInfo": {"name": "test", "version": "1"}}
                elif call["method"] == "tools/list":
                    answer["result"] = {"tools": [{"name": name, "inputSchema": \(schema.text)}
                                                  for name in \(tools)]}
                elif call["method"] == "tools/call":
                    answer["result"] = {"content": [{"type": "text", "text": \(answer)}]}
                else:
                    answer["error"] = {"code": -32601, "message": "no such method"}
                print(json.dumps(answer), flush=True)
            """)
    }

    /// Writes an agent file with a scripted model that makes one call and then repeats its result.
    func agent(_ tools: String, call tool: String, _ arguments: JSONValue) throws -> AgentFile {
        try agent(tools, turns: [[["tool": .string(tool), "arguments": arguments]]])
    }

    /// - Parameter turns: The calls of each answer.
    func agent(_ tools: String, turns: [[JSONValue]]) throws -> AgentFile {
        let answers = turns.map { JSONValue.object(["calls": .array($0)]) }
        let turns: JSONValue = ["turns": .array(answers + [["say": "done"]])]
        _ = try write("script.json", turns.text)
        return try AgentFile(path: try write("agent.yml", "name: agent\nmodel: scripted:script.json\ntools:\n\(tools)"))
    }

    /// Runs an agent until it is over or waits for a person, and returns its journal.
    func journal(
        _ file: AgentFile, id: String = "r1", thread: String? = nil, context: RunContext = RunContext()
    ) async throws -> (RunInfo, [RunEvent]) {
        var request = RunRequest(agent: file.description.name, input: "go", settings: try file.description.settings())
        (request.thread, request.context) = (thread, context)
        let info = try await runs.run(request, id: id) { request in
            guard let description = try AgentDescription(settings: request.settings) else { return nil }
            return try await workshop.agent(description, context: request.context)
        }
        return (info, try await runs.entries(of: id).map(\.event))
    }

    /// Lets a worker process execute a run until it comes to a point for the n-th time, where it kills itself.
    func crash(
        _ file: AgentFile, id: String = "r1", at point: String, visit: Int = 1, variables: [String: String] = [:]
    ) async throws {
        let request = RunRequest(agent: file.description.name, input: "go", settings: try file.description.settings())
        try await runs.start(request, id: id)
        let worker = try await worker(file, point: point, visit: visit, variables: variables)
        let status = await worker.wait()
        let last = try await runs.entries(of: id).suffix(2).map(\.event)
        #expect(status == .signalled(SIGKILL), "the worker did not come to \(point) \(visit): \(last)")
        // This ends the leases of the dead worker.
        for key in try await store.send(RedisCommand("KEYS", "rq:lease:*")).array?.compactMap(\.text) ?? [] {
            try await store.send(
                RedisCommand("ZUNIONSTORE", RedisArgument(key), 1, RedisArgument(key), "WEIGHTS", "0.5"))
        }
    }

    /// Runs `body` while a worker process serves an agent file.
    func working(on file: AgentFile, _ body: () async throws -> Void) async throws {
        let worker = try await worker(file, point: "", visit: 1, variables: [:])
        let result: Result<Void, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        worker.signal(.kill)
        _ = await worker.wait()
        try result.get()
    }

    private func worker(
        _ file: AgentFile, point: String, visit: Int, variables: [String: String]
    ) async throws -> ChildProcess {
        let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appending(path: "agent-file-worker").path
        var command = Command(program, servers + [file.path, "60000", point, "\(visit)"])
        command.output = .null
        command.environment = .inheritAnd(variables)
        return try await ChildProcess.start(command)
    }

    /// What became of the first call.
    func outcome(_ file: AgentFile) async throws -> CallOutcome? {
        for event in try await journal(file).1 { if case .ended(_, let outcome, _) = event { return outcome } }
        return nil
    }
}
