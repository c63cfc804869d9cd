import HoldfastAgents
import HoldfastMCP
import HoldfastProcess
import TestWorld
import Testing

/// What servers do wrong. A client survives all of it, and says what is known of the call.
@Suite(.timeLimit(.minutes(1))) struct BadServerTests {
    @Test func aServerThatDiesIsStartedAgain() async throws {
        try await ShellServer.run { act in
            let before = try await act.act("work")
            let error = try await act.failure("die")
            #expect(error.outcome == .unknown)
            #expect(error.message.contains("exit status 3") && error.message.contains("out of ideas"))
            let after = try await act.act("work")
            #expect(after.string?.hasPrefix("done by") == true && after != before)
        }
    }

    @Test(arguments: ["flood", "long"]) func aServerThatWritesWithoutEndIsEnded(_ how: String) async throws {
        var limits = MCPLimits()
        limits.message = 100_000
        try await ShellServer.run(limits: limits) { act in
            let error = try await act.failure(how)
            #expect(error.outcome == .unknown)
            #expect(try await act.act("work").string?.hasPrefix("done by") == true)
        }
    }

    @Test func aServerThatHangsIsReplacedAfterItsCallWasGivenUp() async throws {
        try await withTemporaryDirectory { directory in
            let signal = directory + "/signal"
            #expect(try await ChildProcess.start(Command("mkfifo", [signal])).wait().isSuccess)
            let clock = ManualClock(isRunning: true)
            try await ShellServer.run(variables: ["SIGNAL": signal], runtime: clock) { act in
                let before = try await act.act("work")
                let pid = try #require(before.string?.split(separator: " ").last.flatMap { Int32($0) })
                let server = try #require(ProcessIdentity(pid: pid))
                await withTaskGroup(of: Void.self) { group in
                    group.addTask { _ = try? await act.act("freeze") }
                    var reader = Command("cat", [signal])
                    reader.output = .pipe
                    _ = try? await ChildProcess.start(reader).output?.readAll()
                    group.cancelAll()
                }
                async let next = act.act("work")
                // Time passes quickly only for the server that hangs.
                try await eventually {
                    guard server.isAlive else { return true }
                    clock.advance(by: .milliseconds(500))
                    return false
                }
                let after = try await next
                #expect(after.string?.hasPrefix("done by") == true && after != before)
            }
        }
    }

    @Test func aToolThatIsGoneIsRefusedByName() async throws {
        try await ShellServer.run { act in
            #expect(try await act.act("remove") == "removed")
            let error = try await act.failure("work")
            #expect(error.outcome == .notApplied && error.message.contains("it has: other"))
        }
    }

    @Test func aToolThatBreaksItsPromiseIsRefused() async throws {
        try await ShellServer.run(trustsAnnotations: true) { act in
            #expect(act.effect == .pure)
            #expect(try await act.act("worsen") == "worse")
            let error = try await act.failure("work")
            #expect(error.outcome == .notApplied)
        }
        // Without trust there was no promise.
        try await ShellServer.run { act in
            let answer = try await act.act("worsen")
            #expect(answer == "worse")
            #expect(try await act.act("work").string?.hasPrefix("done by") == true)
        }
    }

    /// Servers in Rust do so, and have written `initialize` into their programs as the first request.
    @Test func aServerThatEndsAtAnUnknownRequestIsInitialized() async throws {
        let script = ShellServer.script.replacing(
            #"answer '"error":{"code":-32601,"message":"unknown"}'"#, with: "echo 'what?' >&2; exit 1")
        #expect(script != ShellServer.script)
        let client = MCPClient(command: ["sh", "-c", script])
        #expect(try await client.tools().first?.act("work").string?.hasPrefix("done by") == true)
        await client.close()
    }

    /// Some servers name a next page on every page, and one that is empty text.
    @Test(arguments: ["", "8"]) func aListWithoutEndIsReadOnce(_ cursor: String) async throws {
        let script = ShellServer.script.replacing(
            #"\"result\":{\"tools\":[$tools]}"#, with: #"\"result\":{\"tools\":[$tools],\"nextCursor\":\"\#(cursor)\"}"#
        )
        #expect(script != ShellServer.script)
        let client = MCPClient(command: ["sh", "-c", script])
        #expect(try await client.tools().map(\.name) == ["act"])
        await client.close()
    }

    /// Most often a variable or a package is missing.
    @Test func aServerThatEndsAtOnceSaysWhy() async throws {
        var limits = MCPLimits()
        limits.end = .seconds(30)
        for round in 0..<10 {
            // The request may find its input closed, or not yet.
            let pause = round < 3 ? "sleep 0.1;" : ""
            let client = MCPClient(command: ["sh", "-c", "exec <&-; \(pause) echo no key >&2; exit 4"], limits: limits)
            let error = await #expect(throws: MCPError.self) { try await client.tools() }
            let message = error?.message ?? ""
            #expect(message.contains("exit status 4") && message.contains("no key"), "\(message)")
            await client.close()
        }
    }

    @Test func whatCannotBeStartedIsNamed() async throws {
        for command in [["no-such-server"], ["sh", "-c", "exit 9"], []] {
            let client = MCPClient(command: command)
            await #expect(throws: MCPError.self) { try await client.tools() }
            await client.close()
        }
        let client = MCPClient(command: ["sh", "-c", ShellServer.script])
        await #expect(throws: MCPError.self) { try await client.tools(effects: ["atc": .pure]) }
        await client.close()
        await #expect(throws: MCPError.self) { try await client.tools() }
    }
}
