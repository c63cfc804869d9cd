import ArgumentParser
import Foundation
import HoldfastConnection
import HoldfastLocks
import HoldfastMeasurement
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

/// Runs a load of Holdfast's locks, in this process or spread over others.
struct BenchLockClients: Sendable {
    /// The first line that a client process reads. URLs may hold passwords, so they are no arguments. The second line
    /// is the time at which it starts.
    struct Order: Sendable, Codable {
        var load: LockLoad
        var nodes: [String]
        var asksAll: Bool
        var password: PasswordOrigin?

        func run(tls: TLSOptions, ready: @escaping BenchStart.Ready) async throws -> LockFigures {
            var configuration: LockClusterConfiguration = try LockClusterConfiguration(urls: nodes)
            if let password {
                configuration.nodes = try password.applied(to: configuration.nodes, variable: GivenVariable.text)
            }
            configuration.asks = asksAll ? .all : .majority
            let transport: NIOTransport = NIOTransport(tls: try tls.provider(for: configuration.nodes))
            let locks: LockCluster = try await LockCluster.connect(configuration, transport: transport)
            return try await withCleanUp({ await locks.close() }) {
                try await load.run(on: locks, over: transport, ready: ready)
            }
        }
    }

    /// A line that a client process writes.
    enum Message: Sendable, Codable {
        case ready
        case done(LockFigures)
        case failed(sentence: String, code: Int32)
    }

    let order: Order
    let processes: Int
    let tls: TLSOptions

    func run(ready: @escaping BenchStart.Ready) async throws -> LockFigures {
        if processes == 1 { return try await order.run(tls: tls, ready: ready) }
        var children: [ChildProcess] = []
        func endChildren() async {
            for child in children {
                child.signal(.kill)
                _ = await child.wait()
            }
        }
        return try await withCleanUp(endChildren) {
            for part in order.load.parts(processes) {
                var command: Command = Command(try OwnProgram.path(), ["bench", "client"] + tls.arguments)
                (command.input, command.output, command.grouping) = (.pipe, .pipe, .ownGroup)
                let child: ChildProcess = try await ChildProcess.start(command)
                children.append(child)
                var own: Order = order
                own.load = part
                try await child.input?.write(try Output.compact(own) + "\n")
            }
            return try await direct(children, ready: ready)
        }
    }

    private func direct(_ children: [ChildProcess], ready: BenchStart.Ready) async throws -> LockFigures {
        var outputs: [PipeLines.Iterator] = children.compactMap {
            $0.output?.lines(limit: 64 << 20).makeAsyncIterator()
        }
        for index in outputs.indices { _ = try Self.figures(in: try await outputs[index].next()) }
        let start: Instant = try await ready()
        for child in children { try await child.input?.write("\(start.nanoseconds)\n") }
        // Decoding waits until all have ended, so that it takes no processor time from them.
        var lines: [String?] = []
        for index in outputs.indices { lines.append(try await outputs[index].next()) }
        let parts: [LockFigures] = try lines.compactMap(Self.figures)
        guard var sum = parts.first, parts.count == children.count else { throw Self.silence }
        for part in parts.dropFirst() { sum.add(part) }
        return sum
    }

    private static let silence: CommandFailure = CommandFailure(
        "a client process ended without its results; the machine may have too little memory for --processes")

    /// Nil if the process is ready.
    private static func figures(in line: String?) throws -> LockFigures? {
        switch line.flatMap({ try? JSONDecoder().decode(Message.self, from: Data($0.utf8)) }) {
        case .ready: nil
        case .done(let figures): figures
        case .failed(let sentence, let code): throw CommandFailure(sentence, code: ExitCode(rawValue: code))
        case nil: throw silence
        }
    }
}

/// A process of `holdfast bench locks --processes`; not for people.
struct BenchClientCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "client", abstract: "A client process of a benchmark.", shouldDisplay: false)

    @OptionGroup var tls: TLSOptions

    func run() async throws {
        let message: BenchLockClients.Message
        do {
            let order: BenchLockClients.Order = try Self.read()
            let figures: LockFigures = try await order.run(tls: tls) {
                try Output.standard.jsonLine(BenchLockClients.Message.ready)
                return Instant(nanoseconds: try Self.read())
            }
            message = .done(figures)
        } catch {
            let failure: (any ExplainedFailure)? = error as? any ExplainedFailure
            message = .failed(sentence: "\(error)", code: (failure?.exitCode ?? .failed).rawValue)
        }
        try Output.standard.jsonLine(message)
    }

    private static func read<Value: Decodable>() throws -> Value {
        try JSONDecoder().decode(Value.self, from: Data((try Interruption.reading { readLine() } ?? "").utf8))
    }
}
