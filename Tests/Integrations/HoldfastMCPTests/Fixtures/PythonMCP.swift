import Checkout
import Foundation
import HoldfastProcess
import Testing

/// Python's `mcp`, the reference of the protocol, which `make test` installs beside rq (scripts/venv.sh rq).
struct PythonMCP: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let python: String

    static let all = [PythonMCP("mcp 2", ending: ""), PythonMCP("mcp 1", ending: "-2.12")]
    static let isInstalled = all.allSatisfy { server in
        let library = URL(filePath: server.python).deletingLastPathComponent().deletingLastPathComponent().path + "/lib"
        let versions = (try? FileManager.default.contentsOfDirectory(atPath: library)) ?? []
        return versions.contains { FileManager.default.fileExists(atPath: "\(library)/\($0)/site-packages/mcp") }
    }

    private static let package = Checkout.root
    /// The built program `holdfast`.
    static let holdfast = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        .appending(path: "holdfast").path

    private init(_ name: String, ending: String) {
        testDescription = name
        let standard = Self.package.appending(path: ".build/rq-venv").path
        let newest = ProcessInfo.processInfo.environment["HOLDFAST_RQ_VENV"] ?? standard
        python = newest + ending + "/bin/python"
    }

    /// A server for standard input and output, or with an argument for HTTP on a free port.
    static let server = """
        import sys
        try:
            from mcp.server import MCPServer as Server
        except ImportError:
            from mcp.server.fastmcp import FastMCP as Server
        from mcp.types import ToolAnnotations

        http = len(sys.argv) > 1
        modern = Server.__name__ == "MCPServer"
        server = Server("peer", **({"port": 0} if http and not modern else {}))

        @server.tool(annotations=ToolAnnotations(readOnlyHint=True))
        def add(a: int, b: int | None = 5) -> int:
            "Adds numbers."
            return a + (b or 0)

        @server.tool()
        def fail(reason: str) -> str:
            raise ValueError(reason)

        if http:
            server.run("streamable-http", **({"port": 0} if modern else {}))
        else:
            server.run()
        """

    /// Runs a script to its end.
    func run(_ script: String, _ arguments: [String]) async throws -> String {
        var command = Command(python, ["-c", script] + arguments)
        command.output = .pipe
        let child = try await ChildProcess.start(command)
        let output = String(decoding: try await #require(child.output).readAll(), as: UTF8.self)
        #expect(await child.wait().isSuccess)
        return output
    }
}
