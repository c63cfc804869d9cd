import Foundation
import HoldfastProcess
package import HoldfastRuntime

/// A running adapter, asked one question at a time.
package actor AdapterProcess {
    /// No answer, or none that can be understood: the stream cannot be used any more.
    struct Broken: Error, CustomStringConvertible {
        let description: String
        var isTimeout: Bool = false
    }

    /// How long one that was told to end, by the end of its input, may take.
    private static let grace: Duration = .seconds(2)
    /// Python's libraries take their time to be loaded on a busy machine.
    package static let startDeadline: Duration = .seconds(30)
    static let startLimits: [Duration] = [startDeadline, startDeadline, startDeadline * 2]

    nonisolated let process: ChildProcess
    /// Ends also what a shell started in the adapter's group, and what is stopped: even when this process is killed.
    private let guardian: GroupGuard
    private let runtime: any Runtime
    private var answers: PipeLines.Iterator
    private var asked = 0

    /// The variable in which a command line is told, which may hold a password: not by arguments, which everybody on
    /// the machine can read.
    static let variable = "HOLDFAST_ADAPTER"

    /// - Parameters:
    ///   - line: As a shell reads it.
    ///   - log: The file that its standard error is appended to.
    package static func start(_ line: String, log: String, runtime: any Runtime) async throws -> AdapterProcess {
        var command = Command("sh", ["-c", "eval \"$\(variable)\""])
        command.environment = .inheritAnd([variable: line])
        command.input = .pipe
        command.output = .pipe
        command.error = .file(log)
        let guardian: GroupGuard = GroupGuard()
        return try AdapterProcess(try await guardian.start(command), guardian, runtime)
    }

    /// Starts an adapter and tells it where the servers are. A start that is too slow says nothing about the lock, so
    /// it is repeated.
    /// - Parameter limits: The time for each start.
    static func opened(
        _ line: String, nodes: [String], store: String, log: String, within limits: [Duration] = startLimits,
        runtime: any Runtime
    ) async throws -> (process: AdapterProcess, answer: AdapterReply.Answer) {
        let process = try await start(line, log: log, runtime: runtime)
        do {
            let answer = try await process.open(nodes: nodes, store: store, within: limits[0])
            return (process, answer)
        } catch {
            await process.stop()
            guard limits.count > 1, (error as? Broken)?.isTimeout == true else { throw error }
            return try await opened(
                line, nodes: nodes, store: store, log: log, within: Array(limits.dropFirst()), runtime: runtime)
        }
    }

    private init(_ process: ChildProcess, _ guardian: GroupGuard, _ runtime: any Runtime) throws {
        guard let output = process.output else { throw ChaosError("the adapter has no standard output") }
        self.process = process
        self.guardian = guardian
        self.runtime = runtime
        answers = output.lines().makeAsyncIterator()
    }

    /// - Parameter grace: How much longer than it is told the adapter may take, because the caller holds it up.
    /// - Throws: ``AdapterReply/Failure`` for an error that it answered, ``Broken`` when it is of no more use.
    package func ask(_ request: AdapterRequest, within limit: Duration? = nil, grace: Duration = .zero)
        async throws
        -> AdapterReply.Answer
    {
        var request = request
        asked += 1
        request.id = asked
        let limit = limit ?? .milliseconds(request.deadline)
        request.deadline = limit.milliseconds
        let line = try await exchange(request, within: limit + grace)
        let reply: AdapterReply
        do { reply = try JSONDecoder().decode(AdapterReply.self, from: Data(line.utf8)) } catch {
            throw Broken(
                description: "the adapter answered \(request.op.rawValue) with '\(line.prefix(200))': "
                    + Self.mistake(error))
        }
        if let failure = reply.error, reply.id == asked { throw failure }
        guard let answer = reply.ok, reply.id == asked else {
            throw Broken(description: "the adapter answered question \(asked) with '\(line.prefix(200))'")
        }
        return answer
    }

    private static func mistake(_ error: any Error) -> String {
        let field: (any CodingKey)? =
            switch error as? DecodingError {
            case .keyNotFound(let key, _): key
            case .dataCorrupted(let context), .typeMismatch(_, let context), .valueNotFound(_, let context):
                context.codingPath.last
            default: nil
            }
        return field.map { "\"\($0.stringValue)\" is missing or wrong; see docs/reference/lock-checker.md" }
            ?? "an answer is one line of JSON with whole numbers; write anything else to standard error"
    }

    private func exchange(_ request: AdapterRequest, within limit: Duration) async throws -> String {
        let (process, runtime) = (process, runtime)
        let deadline: Instant = runtime.now.advanced(by: limit)
        // Its end is the end of what is waited for.
        async let _: Void = {
            guard (try? await runtime.sleep(for: limit)) != nil else { return }
            process.killGroup(.kill)
        }()
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        var answers = answers
        defer { self.answers = answers }
        let line: String?
        do {
            try await process.input?.write(Array(try encoder.encode(request)) + [UInt8(ascii: "\n")])
            line = try await answers.next()
        } catch { line = nil }
        guard let line else {
            if runtime.now >= deadline {
                throw Broken(
                    description: "the adapter did not answer \(request.op.rawValue) within \(limit), and was killed",
                    isTimeout: true)
            }
            // What ends closes its output first.
            for _ in 0..<100 where process.isRunning { try? await runtime.sleep(for: .milliseconds(10)) }
            let state = process.exitStatus.map { "ended (\($0))" } ?? "closed its output"
            throw Broken(description: "the adapter \(state) instead of answering \(request.op.rawValue)")
        }
        return line
    }

    /// Tells the adapter where the servers are.
    package func open(nodes: [String], store: String, within limit: Duration = AdapterProcess.startDeadline)
        async throws
        -> AdapterReply.Answer
    {
        var request = AdapterRequest(.open)
        (request.version, request.nodes, request.store) = (AdapterRequest.version, nodes, store)
        let answer = try await ask(request, within: limit)
        guard answer.version == AdapterRequest.version, answer.library != nil else {
            throw Broken(
                description: "the adapter must answer open with \"protocol\": \(AdapterRequest.version) and \"library\""
            )
        }
        return answer
    }

    package func stop() async {
        process.input?.close()
        let ended = runtime.now.advanced(by: Self.grace)
        while process.isRunning, runtime.now < ended {
            guard (try? await runtime.sleep(for: .milliseconds(10))) != nil else { break }
        }
        await process.terminateGroup(grace: .zero, runtime: runtime)
        await kill()
    }

    /// Ends the adapter at once, with all that it has started.
    func kill() async {
        process.killGroup(.kill)
        _ = await process.wait()
        await guardian.release(process)
        process.releaseGroup()
    }
}
