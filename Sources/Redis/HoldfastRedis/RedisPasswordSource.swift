import Foundation
public import HoldfastRuntime
import Synchronization

/// Supplies a password that changes: a rotated secret, or the short-lived token of a cloud service.
///
/// All connections with this source share the last password. The source reads it again when a server refuses it, and at
/// intervals while connections are open. These then authenticate again, so that they outlast their first token. If such
/// a routine read fails, the last password stays. A regular file is also read for each new connection.
///
/// Errors never contain the password, a command, its output, or the text of an error that a closure has thrown.
public final class RedisPasswordSource: Sendable {
    typealias Receiver = @Sendable (Result<String, RedisError>) -> Void

    private struct State {
        /// Nil before the first read, and after a server has refused it.
        var password: String?
        var lastRead: Instant?
        /// The callers that wait for the read that is under way.
        var waiting: [Receiver] = []
        var task: OwnedTask?
    }

    /// A failure whose text holds no secret.
    private struct Failure: Error { let reason: String }

    private static let timeLimit: Duration = .seconds(30)
    /// A wrong password must not start a command for every attempt of every connection.
    private static let shortestInterval: Duration = .seconds(1)
    private static let mostBytes: Int = 1 << 16

    /// How often open connections authenticate again.
    public let refreshInterval: Duration
    /// Nil for a command or a closure.
    let path: String?
    private let runtime: any Runtime
    private let read: @Sendable () async throws -> String
    private let state: Mutex<State> = Mutex(State())

    /// - Parameters:
    ///   - refreshInterval: At least 1 s. Choose less than half of the time for which a token is still valid.
    ///   - read: Returns the current password. It is cancelled after 30 s.
    public convenience init(
        refreshInterval: Duration = .seconds(60), runtime: any Runtime = LiveRuntime(),
        read: @escaping @Sendable () async throws -> String
    ) {
        self.init(path: nil, refreshInterval: refreshInterval, runtime: runtime, read: read)
    }

    private init(
        path: String?, refreshInterval: Duration, runtime: any Runtime,
        read: @escaping @Sendable () async throws -> String
    ) {
        self.path = path
        self.refreshInterval = max(refreshInterval, Self.shortestInterval)
        self.runtime = runtime
        self.read = read
    }

    /// The content of a file, without the line ends around it.
    public static func file(_ path: String, refreshInterval: Duration = .seconds(60)) -> RedisPasswordSource {
        RedisPasswordSource(path: path, refreshInterval: refreshInterval, runtime: LiveRuntime()) {
            try password(inFile: path)
        }
    }

    /// The output of a command line of `/bin/sh`, without the line ends around it. Its standard error is discarded.
    public static func command(_ line: String, refreshInterval: Duration = .seconds(60)) -> RedisPasswordSource {
        RedisPasswordSource(refreshInterval: refreshInterval) {
            let shell = try Linux.Shell(line)
            let (bytes, status): ([UInt8], Int?) = try await withTaskCancellationHandler {
                try await withCheckedThrowingContinuation { continuation in
                    Thread.detachNewThread {
                        continuation.resume(with: Result { try shell.finish(reading: mostBytes + 1) })
                    }
                }
            } onCancel: {
                shell.kill()
            }
            guard let status else { throw Failure(reason: "the command printed more than \(mostBytes) bytes") }
            guard status == 0 else {
                throw Failure(reason: "the command failed (exit status \(status)): run it to see why")
            }
            return try password(in: bytes, from: "the command's output")
        }
    }

    private static func password(inFile path: String) throws -> String {
        let bytes: [UInt8]
        do { bytes = try Linux.contents(ofFile: path, atMost: mostBytes + 1) } catch {
            throw Failure(reason: "the file \(path) cannot be read (\(error))")
        }
        return try password(in: bytes, from: "the file \(path)")
    }

    private static func password(in bytes: [UInt8], from origin: String) throws -> String {
        guard bytes.count <= mostBytes, let text = try? String(given: bytes) else {
            throw Failure(reason: "\(origin) is not a text of at most \(mostBytes) bytes")
        }
        let password: String = text.trimmingCharacters(in: .newlines)
        guard !password.isEmpty else { throw Failure(reason: "\(origin) is empty") }
        return password
    }

    /// A Redis URL with the current password in it, for a program that takes only URLs.
    package func inserted(into url: String) async throws(RedisError) -> String {
        let promise: Promise<String> = Promise()
        password { promise.resolve($0) }
        let secret: String = try await promise.wait(
            onCancel: RedisError(.cancelled, .notSent, "cancelled while reading the password"))
        let start: String.Index = url.firstRange(of: "://")?.upperBound ?? url.startIndex
        let host: String.Index = url[start...].lastIndex(of: "@").map(url.index(after:)) ?? start
        let user: Substring = url[start..<host].dropLast().prefix { $0 != ":" }
        let encoded: String = secret.utf8.map { ($0 < 16 ? "%0" : "%") + String($0, radix: 16) }.joined()
        return "\(url[..<start])\(user):\(encoded)@\(url[host...])"
    }

    // MARK: - For connections

    /// Passes the password to `receiver`, at once or later on any thread.
    /// - Parameter isRefresh: Whether a password that has been known for a while is read again.
    func password(isRefresh: Bool = false, _ receiver: @escaping Receiver) {
        if let current = readRegularFile() { return receiver(.success(current)) }
        let known: String? = state.withLock { state in
            let isOld: Bool = state.lastRead.map { $0.duration(to: runtime.now) >= refreshInterval / 2 } ?? true
            if let password = state.password, !(isRefresh && isOld) { return password }
            state.waiting.append(receiver)
            if state.waiting.count == 1 {
                let earliest: Instant? = state.lastRead?.advanced(by: Self.shortestInterval)
                state.task = runtime.own { await self.update(notBefore: earliest) }
            }
            return nil
        }
        if let known { receiver(.success(known)) }
    }

    /// Reads on the caller's thread, so a pipe, which may block, is left to ``update(notBefore:)``. So is a file that
    /// is missing or empty: its error matters only when the last password no longer works.
    private func readRegularFile() -> String? {
        var status = stat()
        guard let path, stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
            let password = try? Self.password(inFile: path)
        else { return nil }
        state.withLock { state in
            state.password = password
            state.lastRead = runtime.now
        }
        return password
    }

    /// Makes the next connection wait for a new read.
    func refused(_ password: String) {
        state.withLock { if $0.password == password { $0.password = nil } }
    }

    /// Waits until the first read has ended, or the task is cancelled.
    func firstRead() async {
        guard state.withLock({ $0.lastRead == nil }) else { return }
        let done: OneShot<Void> = OneShot()
        password { _ in done.resolve(()) }
        await done.value { done.resolve(()) }
    }

    private func update(notBefore earliest: Instant?) async {
        if let earliest { try? await runtime.sleep(until: earliest) }
        let result: Result<String, RedisError> = await readInTime()
        let waiting: [Receiver] = state.withLock { state in
            state.lastRead = runtime.now
            if case .success(let password) = result { state.password = password }
            return exchange(&state.waiting, with: [])
        }
        for receiver in waiting { receiver(result) }
    }

    private func readInTime() async -> Result<String, RedisError> {
        let raced: Raced<Result<String, any Error>> = await runtime.race(
            until: runtime.now.advanced(by: Self.timeLimit)
        ) { [read] in
            do { return .success(try await read()) } catch { return .failure(error) }
        }
        return raced.value.mapError { error in
            let reason: String =
                raced.isLate
                ? "its source took longer than \(Self.timeLimit.seconds) s"
                : (error as? Failure)?.reason ?? "its source threw a \(type(of: error))"
            return RedisError(.handshakeRefused, .notSent, "there is no password, because \(reason)")
        }
    }
}

extension RedisPasswordSource: Hashable {
    public static func == (left: RedisPasswordSource, right: RedisPasswordSource) -> Bool { left === right }

    public func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}

// `dump` would show the password.
extension RedisPasswordSource: CustomReflectable {
    public var customMirror: Mirror { Mirror(self, children: ["refreshInterval": refreshInterval]) }
}
