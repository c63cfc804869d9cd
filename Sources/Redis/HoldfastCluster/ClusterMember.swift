import Foundation
import HoldfastProcess
package import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// One server of a local cluster. Tests can kill, pause and restart it.
public final class ClusterMember: Sendable {
    public let name: String
    public let role: MemberRole
    /// The directory of its configuration, log and data.
    public let directory: String

    struct Plan: Sendable {
        var binary: String
        var settings: [ServerSetting]
        var environment: [String: String]
        var lifetime: ClusterLifetime
        var startTimeout: Duration
        var access: LocalAccess
        /// Nil if the store has no replicas.
        var replication: ReplicatedStore?
    }
    let plan: Plan
    let runtime: any Runtime

    struct State {
        var port: Int
        var process: ServerProcess?
        /// Somebody starts or stops it now.
        var busy = false
        /// Times that it was started, by this value.
        var starts = 0
        /// On top of the plan's.
        var settings: [ServerSetting] = []
    }
    let state: Mutex<State>
    /// Called after every change of the process, to record it.
    private let changed: Mutex<(@Sendable () -> Void)?> = Mutex(nil)

    init(
        name: String, role: MemberRole, directory: String, port: Int, process: ServerProcess?, plan: Plan,
        runtime: any Runtime
    ) {
        self.name = name
        self.role = role
        self.directory = directory
        self.plan = plan
        self.runtime = runtime
        state = Mutex(State(port: port, process: process))
    }

    deinit {
        guard plan.lifetime == .embedded else { return }
        state.withLock { state in
            if case .child(let child) = state.process { child.signal(.kill) }
        }
    }

    public var port: Int { state.withLock { $0.port } }

    /// The URL for clients, with the cluster's password.
    public var url: String { plan.access.url(ports: [port]) }

    /// The settings of a connection to this very server, without a commit barrier.
    package var configuration: RedisConfiguration {
        var configuration = RedisConfiguration(address: address)
        configuration.password = plan.access.password
        configuration.replicas = 0
        return configuration
    }

    /// The path of the log, which covers all starts.
    public var logPath: String { directory + "/redis.log" }

    /// The directory of the server's data. `restart(empty: true)` deletes its content.
    public var dataDirectory: String { directory + "/data" }

    /// The process id; nil while the server is down.
    public var pid: Int32? { state.withLock { $0.process.flatMap { $0.isRunning ? $0.pid : nil } } }

    public var status: MemberStatus {
        let identity = state.withLock { $0.process?.identity }
        return MemberStatus(
            name: name, role: role, url: url, port: port, pid: identity?.pid,
            state: identity.map { $0.isStopped ? .paused : .running } ?? .down)
    }

    /// Kills the server immediately, like a power failure. Returns when the process has ended.
    public func kill() async {
        let process = state.withLock { $0.process }
        guard let process else { return }
        process.signal(.kill)
        await process.terminate(grace: .zero, runtime: runtime)
        changed.withLock { $0 }?()
    }

    /// Suspends the server, and returns when it is suspended. Its connections stay open, but it answers nothing.
    /// - Returns: False when the server is down.
    @discardableResult
    public func pause() async -> Bool {
        guard let process = state.withLock({ $0.process }), process.signal(.stop) else { return false }
        // The signal takes effect a moment later, and nothing reports that of a process that need not be our child.
        for _ in 0..<1000 {
            guard let identity = process.identity else { return false }
            if identity.isStopped { return true }
            try? await runtime.sleep(for: .milliseconds(1))
        }
        return process.identity?.isStopped ?? false
    }

    /// Resumes a paused server, which then executes the commands sent in the meantime.
    /// - Returns: False when the server is down.
    @discardableResult
    public func resume() -> Bool { state.withLock { $0.process }?.signal(.resume) ?? false }

    /// Asks the server to save its data and end, and kills it after `grace`.
    public func stop(grace: Duration = .seconds(10)) async {
        let process = state.withLock { $0.process }
        await process?.terminate(grace: grace, runtime: runtime)
        changed.withLock { $0 }?()
    }

    /// Waits until the current process has ended. Returns immediately when the server is down.
    ///
    /// - Throws: `CancellationError`.
    public func waitForEnd() async throws(CancellationError) {
        _ = try await state.withLock { $0.process }?.waitForEnd()
    }

    /// Kills the server if it is running, and starts it again on the same port. Returns when it answers.
    ///
    /// - Parameters:
    ///   - empty: Whether to delete its data first.
    ///   - settings: Additional settings, which are valid until the next restart.
    /// - Throws: `ClusterError`; the server is down then.
    public func restart(empty: Bool = false, with settings: [ServerSetting] = []) async throws(ClusterError) {
        await kill()
        if empty { try removeData() }
        state.withLock { $0.settings = settings }
        try await start(onSamePort: true)
    }

    private func removeData() throws(ClusterError) {
        do {
            if FileManager.default.fileExists(atPath: dataDirectory) {
                try FileManager.default.removeItem(atPath: dataDirectory)
            }
        } catch {
            throw .directory(path: dataDirectory, reason: "its data cannot be removed")
        }
    }

    func onChange(_ body: @escaping @Sendable () -> Void) { changed.withLock { $0 = body } }

    func noteChange() { changed.withLock { $0 }?() }
}
