import HoldfastAgents
import HoldfastProcess
import HoldfastRuntime
import Synchronization

/// A server that is a program of ours: messages go over its standard input and output, one a line.
final class ProcessTransport: Transport {
    private struct State {
        var table = CallTable()
        var replies: [Int64: OneShot<Result<(JSONValue, JSONSource), MCPError>>] = [:]
        /// Why no more requests are taken.
        var end: MCPError?
        var reading: OwnedTask?
    }

    let progress: ProgressWatch
    private let child: ChildProcess
    private let input: PipeWriter
    private let guardian: GroupGuard
    private let limits: MCPLimits
    private let runtime: any Runtime
    private let writing = AsyncSemaphore()
    private let complaint = Complaint()
    private let state = Mutex(State())

    /// Starts the program. It and what it starts end with this process at the latest.
    static func start(
        _ command: Command, guardian: GroupGuard, limits: MCPLimits, runtime: any Runtime
    ) async throws(MCPError) -> ProcessTransport {
        var command = command
        (command.input, command.output, command.error) = (.pipe, .pipe, .pipe)
        command.leavesTerminal = true
        do throws(ProcessError) {
            return ProcessTransport(try await guardian.start(command), guardian, limits, runtime)
        } catch {
            throw MCPError(.unreachable, "the MCP server cannot be started: \(error)", mayHaveActed: false)
        }
    }

    private init(_ child: ChildProcess, _ guardian: GroupGuard, _ limits: MCPLimits, _ runtime: any Runtime) {
        guard let input = child.input, let output = child.output, let error = child.error else {
            preconditionFailure("three pipes were asked for")
        }
        self.child = child
        self.input = input
        self.guardian = guardian
        self.limits = limits
        self.runtime = runtime
        progress = ProgressWatch(runtime)
        let reading = runtime.own { [self] in await read(output, error) }
        state.withLock { $0.reading = reading }
    }

    var isOpen: Bool { state.withLock { $0.end == nil } }
    var isSilent: Bool { state.withLock { $0.table.isSilent } }
    var toolChanges: Int { state.withLock { $0.table.toolChanges } }

    func send(_ request: OutgoingRequest) async throws(MCPError) -> JSONValue {
        let reply = OneShot<Result<(JSONValue, JSONSource), MCPError>>()
        let begun = state.withLock { state -> Result<Int64, MCPError> in
            if let end = state.end { return .failure(MCPError(end.kind, end.message, mayHaveActed: false)) }
            let id = state.table.begin()
            state.replies[id] = reply
            return .success(id)
        }
        let id = try begun.get()
        let message = RPCMessage.request(id: .integer(id), method: request.method, parameters: request.parameters)
        do throws(MCPError) { try await write(message) } catch {
            // Why the server ended arrives as the reply, and says more.
            if error.kind != .ended {
                forget(id)
                throw error
            }
        }
        let answer = await reply.value {
            reply.resolve(.failure(MCPError(.cancelled, "the call was cancelled", mayHaveActed: true)))
        }
        if case .failure(let error) = answer, error.kind == .cancelled {
            forget(id)
            // Not even a cancelled caller may leave half a line behind.
            _ = try? await runtime.shielded { [self] in
                await notify("notifications/cancelled", ["requestId": .integer(id)], revision: nil)
            }
        }
        let (result, source) = try answer.get()
        request.onAnswer?(source)
        return result
    }

    func notify(_ method: String, _ parameters: JSONValue, revision: String?) async {
        _ = try? await runtime.within(.seconds(1)) { [self] () async throws(MCPError) in
            try await write(.notification(method: method, parameters: parameters))
        }
    }

    func subscribe(_ parameters: JSONValue) async {
        // The answer comes when the server ends the subscription. Nobody waits for it.
        let id = state.withLock { $0.table.begin() }
        let message = RPCMessage.request(id: .integer(id), method: "subscriptions/listen", parameters: parameters)
        _ = try? await runtime.within(limits.reply) { [self] () async throws(MCPError) in try await write(message) }
    }

    func close() async {
        finish(MCPError(.closed, "the MCP client is closed", mayHaveActed: true))
        input.close()
        _ = try? await runtime.within(limits.end) { [self] () async throws(MCPError) in
            _ = try? await child.waitUnlessCancelled()
        }
        await child.terminateGroup(grace: limits.end, runtime: runtime)
        await state.withLock { $0.reading }?.end()
        await guardian.release(child)
        child.releaseGroup()
    }

    func abandon() {
        finish(MCPError(.closed, "the MCP client was dropped", mayHaveActed: true))
        input.close()
        child.killGroup(.terminate)
    }

    private func forget(_ id: Int64) {
        state.withLock { state in
            state.table.giveUp(id)
            state.replies[id] = nil
        }
    }

    /// Writes one line. If only a part of it was written, the server cannot be used any more.
    private func write(_ message: RPCMessage) async throws(MCPError) {
        await writing.wait()
        defer { writing.signal() }
        if Task.isCancelled { throw MCPError(.cancelled, "the call was cancelled", mayHaveActed: false) }
        do { try await input.write(message.line) } catch {
            // A server that has closed its input is usually about to end, and its exit status says why.
            _ = try? await runtime.within(limits.end) { [self] () async throws(MCPError) in
                _ = try? await child.waitUnlessCancelled()
            }
            child.killGroup(.kill)
            if error is CancellationError {
                throw MCPError(.cancelled, "the MCP server did not read the call", mayHaveActed: true)
            }
            throw MCPError(.ended, "the MCP server has closed its input", mayHaveActed: true)
        }
    }

    /// Fails all open requests, and refuses new ones.
    private func finish(_ error: MCPError) {
        let replies = state.withLock { state in
            state.end = state.end ?? error
            defer { state.replies = [:] }
            return state.replies.values
        }
        for reply in replies { reply.resolve(.failure(error)) }
    }
}

extension ProcessTransport {
    /// Reads until the server ends, or until it breaks the rules and is ended.
    private func read(_ output: PipeReader, _ error: PipeReader) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.complaint.read(error) }
            let reason = await readMessages(output)
            let status = await child.terminateGroup(grace: reason == nil ? limits.end : .zero, runtime: runtime)
            // Somebody who left the group may hold the pipe.
            group.addTask { try? await self.runtime.sleep(for: .seconds(1)) }
            await group.next()
            group.cancelAll()
            let text = "the MCP server \(child.command.executable) ended: \(reason ?? "\(status)")"
            finish(MCPError(.ended, text + complaint.text, mayHaveActed: true))
        }
        output.close()
        error.close()
    }

    /// - Returns: Why the server must be ended; nil if it has closed its output.
    private func readMessages(_ output: PipeReader) async -> String? {
        var splitter = LineSplitter(limit: limits.message)
        do {
            while let bytes = try await output.read() {
                for line in try splitter.feed(bytes) {
                    switch state.withLock({ $0.table.receive(line) }) {
                    case .answer(let id, let result):
                        let reply = state.withLock { $0.replies.removeValue(forKey: id) }
                        reply?.resolve(result.map { ($0, JSONSource(line)) }.mapError(MCPError.init))
                    case .question(let id, let method): try await write(.answer(to: method, id: id))
                    case .progress(let parameters): progress.receive(parameters)
                    case .flood: return "it wrote without end what nobody had asked for"
                    case .nothing: break
                    }
                }
            }
            return nil
        } catch {
            return "\(error)"
        }
    }
}

/// The end of what a server has written to standard error.
private final class Complaint: Sendable {
    private static let limit = 2000
    private let tail = Mutex<[UInt8]>([])

    func read(_ error: PipeReader) async {
        while let bytes = try? await error.read() {
            tail.withLock { tail in tail = (tail + bytes).suffix(Self.limit) }
        }
    }

    /// Begins with a colon, or is empty.
    var text: String {
        let text = String(decoding: tail.withLock { $0 }, as: UTF8.self).split(whereSeparator: \.isNewline)
        return text.isEmpty ? "" : ": " + text.suffix(5).joined(separator: "\n")
    }
}
