import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastMCP
import HoldfastProcess
import HoldfastRedis
import HoldfastTesting
import TestTags
import Testing

/// Ours beside Python's `mcp`, in both directions and both protocols.
@Suite(
    .timeLimit(.minutes(3)), .enabled(if: PythonMCP.isInstalled, "run `make setup` and scripts/venv.sh rq"),
    .lane(.heavy))
struct PythonPeerTests {
    private let context = ToolContext(runID: "r", step: 1, index: 0)

    private func use(_ client: MCPClient) async throws {
        let tools = try await client.tools(trustsAnnotations: true)
        let add = try #require(tools.first { $0.name == "add" })
        let fail = try #require(tools.first { $0.name == "fail" })
        #expect(add.effect == .pure && fail.effect == .unprotected(onUnknown: .askHuman))
        #expect(try await add.call(["a": 2], context: context)["result"] == 7)
        let error = await #expect(throws: ToolError.self) { try await fail.call(["reason": "no"], context: context) }
        #expect(error?.outcome == .unknown && error?.message.contains("fail") == true)
        await #expect(throws: ToolError.self) { try await add.call(["a": "x"], context: context) }
    }

    @Test(arguments: PythonMCP.all) func ourClientUsesAProgram(_ peer: PythonMCP) async throws {
        let client = MCPClient(command: [peer.python, "-c", PythonMCP.server])
        do { try await use(client) } catch {
            await client.close()
            throw error
        }
        await client.close()
    }

    @Test(arguments: PythonMCP.all) func ourClientUsesAURL(_ peer: PythonMCP) async throws {
        var command = Command(peer.python, ["-c", PythonMCP.server, "http"])
        command.error = .pipe
        let child = try await ChildProcess.start(command)
        var log = try #require(child.error).lines().makeAsyncIterator()
        var url: Substring?
        while url == nil, let line = try await log.next() {
            // Uvicorn running on http://127.0.0.1:8000 (Press CTRL+C to quit)
            if line.contains("running on") { url = line.split(separator: " ").first { $0.hasPrefix("http://") } }
        }
        let client = MCPClient(url: try #require(url) + "/mcp")
        let result: Result<Void, any Error>
        do { result = .success(try await use(client)) } catch { result = .failure(error) }
        await client.close()
        await child.terminate(grace: .zero)
        try result.get()
    }

    /// A durable run with a real server: its journal has the result.
    @Test func aDurableRunCallsItsTools() async throws {
        try await withTemporaryCluster(nodes: 1, stores: 1) { cluster in
            let store = RedisClient(
                try RedisConfiguration(url: cluster.storeURLs[0]), scripts: JobScripts.all)
            let client = MCPClient(command: [PythonMCP.all[0].python, "-c", PythonMCP.server])
            let model = ScriptedModel(turns: [
                .init(calls: [.init("add", ["a": 40, "b": 2])]), .init(say: "It is 42.", expect: "42"),
            ])
            let agent = Agent(model: model, tools: try ToolSet(try await client.tools(effects: ["add": .pure])))
            let request = RunRequest(agent: "adder", input: "What is 40 + 2?")
            let run = try await AgentRuns(store).run(request) { _ in agent }
            #expect(run.status == .completed && run.turns == 2)
            await client.close()
            await store.close()
        }
    }

    private static let hosts = [
        """
        import asyncio, sys
        from mcp import Client, StdioServerParameters

        async def main():
            program = StdioServerParameters(command=sys.argv[1], args=["mcp", "--dir", sys.argv[2]])
            async with Client(program) as client:
                lock = await client.call_tool("acquire_lock", {"name": "shop"})
                print(client.protocol_version, lock.structured_content["token"] > 0)

        asyncio.run(main())
        """,
        """
        import asyncio, sys
        from mcp import ClientSession, StdioServerParameters
        from mcp.client.stdio import stdio_client

        async def main():
            program = StdioServerParameters(command=sys.argv[1], args=["mcp", "--dir", sys.argv[2]])
            async with stdio_client(program) as streams, ClientSession(*streams) as session:
                version = (await session.initialize()).protocolVersion
                lock = await session.call_tool("acquire_lock", {"name": "shop"})
                print(version, lock.structuredContent["token"] > 0)

        asyncio.run(main())
        """,
    ]

    @Test func hostsTakeLocksThatEndWithThem() async throws {
        try await TestCluster.with { servers in
            for (peer, (host, version)) in zip(PythonMCP.all, zip(Self.hosts, ["2026-07-28", "2025-11-25"])) {
                let output = try await peer.run(host, [PythonMCP.holdfast, servers.processes.directory])
                #expect(output == "\(version) True\n")
                await servers.locks.release(try await servers.locks.acquire("shop"))
            }
        }
    }
}
