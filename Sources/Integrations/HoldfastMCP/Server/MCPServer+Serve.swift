import HoldfastAgents
import HoldfastProcess
import HoldfastRuntime
import Synchronization

extension MCPServer {
    /// The most calls that one host may have open at once.
    static let openCalls = 64
    /// The most bytes in one message.
    static let messageBytes = 16 << 20

    /// Serves one host until `read` returns nil, which means that the host has ended. Calls that still run are then
    /// cancelled. Messages are lines.
    ///
    /// - Parameters:
    ///   - read: Returns the next bytes.
    ///   - write: Writes all of these bytes. It is called by one task at a time.
    /// - Throws: What `read` throws, and an error for a message that is too long.
    package func serve(
        read: () async throws -> [UInt8]?, write: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws {
        let host = Host(self, write)
        let result: Result<Void, any Error>
        do {
            var splitter = LineSplitter(limit: Self.messageBytes)
            while let bytes = try await read() {
                for line in try splitter.feed(bytes) { await host.receive(line) }
            }
            result = .success(())
        } catch {
            result = .failure(error)
        }
        await host.end()
        try result.get()
    }
}

extension MCPServer {
    /// Answers a message, or cancels the call when the signal is given.
    func answer(_ message: RPCMessage, until cancellation: OneShot<Void>, check: Check? = nil) async -> RPCMessage? {
        await withTaskGroup(of: RPCMessage?.self) { group in
            group.addTask { await self.answer(message, check: check) }
            group.addTask {
                await cancellation.value { cancellation.resolve(()) }
                return nil
            }
            // The first to end is the call, or its cancellation. The call ends in any case.
            var answer: RPCMessage?
            for await ended in group {
                answer = ended ?? answer
                group.cancelAll()
            }
            return answer
        }
    }
}

/// The host at the other end of a stream, and its open calls.
private final class Host: Sendable {
    private let server: MCPServer
    private let write: @Sendable ([UInt8]) async throws -> Void
    private let writing = AsyncSemaphore()
    private let tasks: OwnedTasks
    /// The open calls by their ids. A call ends early when its signal is given.
    private let calls = Mutex<[JSONValue: OneShot<Void>]>([:])

    init(_ server: MCPServer, _ write: @escaping @Sendable ([UInt8]) async throws -> Void) {
        self.server = server
        self.write = write
        tasks = OwnedTasks(limit: MCPServer.openCalls, runtime: server.runtime)
    }

    func receive(_ line: [UInt8]) async {
        let message: RPCMessage
        do {
            message = try RPCMessage(try JSONValue(exactly: line))
        } catch {
            let answer = error as? RPCError ?? RPCError(.notJSON, "\(error)")
            return await send(.response(id: .null, .failure(answer)))
        }
        switch message {
        case .request(let id, _, _): await begin(id, message)
        case .notification("notifications/cancelled", let parameters):
            if let id = parameters["requestId"] { calls.withLock { $0.removeValue(forKey: id) }?.resolve(()) }
        case .notification, .response: break
        }
    }

    func end() async { await tasks.end() }

    private func begin(_ id: JSONValue, _ message: RPCMessage) async {
        let cancellation = OneShot<Void>()
        let isNew = calls.withLock { calls in
            if calls[id] != nil { return false }
            calls[id] = cancellation
            return true
        }
        guard isNew else {
            return await send(.response(id: id, .failure(RPCError(.invalidRequest, "the id \(id) is in use"))))
        }
        let isStarted = tasks.start { [self] in
            let answer = await server.answer(message, until: cancellation)
            // From now on the host may use the id again. A cancelled call gets no answer.
            let isWanted = calls.withLock { $0.removeValue(forKey: id) } != nil
            if isWanted, !Task.isCancelled, let answer { await send(answer) }
        }
        if !isStarted {
            calls.withLock { _ = $0.removeValue(forKey: id) }
            let text = "\(MCPServer.openCalls) calls are open: wait for one of them"
            await send(.response(id: id, .failure(RPCError(.internalError, text))))
        }
    }

    private func send(_ message: RPCMessage) async {
        await writing.wait()
        defer { writing.signal() }
        // A host that does not read any more ends its input too.
        try? await write(message.line)
    }
}
