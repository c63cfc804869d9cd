import HoldfastAgents
package import HoldfastProcess
package import HoldfastRuntime
import HoldfastWorkflows
import Synchronization

/// Processes that stay alive between calls. One that has died, has reached a limit, or whose call was cancelled, is
/// replaced by the next call. All of them die with this process.
package final class WarmPool: Sendable {
    /// No function has been called.
    package struct NotStarted: Error, CustomStringConvertible {
        package let description: String
    }

    /// The process ended in the middle of a call.
    struct Crash: Error, CustomStringConvertible {
        let description: String
    }

    /// A process that has reached one of these ends after its call. Nil means no limit.
    package struct Limits: Sendable {
        let calls: Int?
        /// Resident memory, in bytes.
        let memory: Int?

        package init(calls: Int? = nil, memory: Int? = nil) { (self.calls, self.memory) = (calls, memory) }

        func areReached(by process: WarmProcess) -> Bool {
            process.calls >= calls ?? .max || process.memory > memory ?? .max
        }
    }

    private static let longestStart: Duration = .seconds(120)

    let limits: Limits
    private let command: Command
    private let killAfter: Duration
    private let runtime: any Runtime
    private let guardian: GroupGuard
    private let places: AsyncSemaphore
    private let idle: Mutex<[WarmProcess]> = Mutex([])
    private let lastGreeting: Mutex<Fields?> = Mutex(nil)

    /// - Parameters:
    ///   - size: The most processes. Further calls wait.
    ///   - killAfter: How long a function may clean up after SIGTERM.
    package init(
        _ command: Command, size: Int, killAfter: Duration, limits: Limits = Limits(), guardian: GroupGuard,
        runtime: any Runtime
    ) {
        self.limits = limits
        (self.command, self.killAfter, self.guardian, self.runtime) = (command, killAfter, guardian, runtime)
        places = AsyncSemaphore(permits: size)
    }

    /// What the newest process said at its start. This starts the first one.
    /// - Throws: ``NotStarted``
    func greeting() async throws -> Fields {
        if let known = lastGreeting.withLock({ $0 }) { return known }
        return try await withProcess { $0.greeting }
    }

    /// - Parameter event: Is made when a process is ready, which may take the time of a start.
    /// - Throws: ``NotStarted``, ``Crash``, `CancellationError`.
    func call(_ event: @autoclosure () -> JSONValue, serve: (Fields) async throws -> JSONValue) async throws -> Fields {
        try await withProcess { try await $0.call(event(), serve: serve) }
    }

    /// Lets the idle processes end in order, so that they can flush what they have buffered.
    package func close() async {
        let processes: [WarmProcess] = idle.withLock { exchange(&$0, with: []) }
        for process in processes { process.child.input?.close() }
        let deadline: Instant = runtime.now.advanced(by: killAfter)
        for process in processes { await collect(process.child, until: deadline) }
    }

    private func collect(_ child: ChildProcess, until deadline: Instant) async {
        _ = await runtime.race(until: deadline) { try? await child.waitUnlessCancelled() }
        await end(child)
    }

    private func withProcess<Value>(_ body: (inout WarmProcess) async throws -> Value) async throws -> Value {
        guard await places.waitUnlessCancelled() else { throw NotStarted(description: "all Python processes are busy") }
        defer { places.signal() }
        var process: WarmProcess = try await take()
        do {
            let value: Value = try await body(&process)
            if limits.areReached(by: process) {
                // It ends in order by itself. The next call collects it, so that this result does not wait.
                process.child.input?.close()
                process.endsBy = runtime.now.advanced(by: killAfter)
            }
            idle.withLock { [process] in $0.append(process) }
            return value
        } catch {
            let status: ExitStatus = await end(process.child, hasEnded: error is WarmProcess.Broken)
            guard let broken = error as? WarmProcess.Broken else { throw error }
            throw Crash(description: "the Python process \(broken.reason ?? "ended during the call: \(status)")")
        }
    }

    private func take() async throws(NotStarted) -> WarmProcess {
        while let process = idle.withLock({ $0.popLast() }) {
            if process.endsBy == nil, process.child.isRunning { return process }
            await collect(process.child, until: process.endsBy ?? runtime.now)
        }
        let child: ChildProcess
        do { child = try await guardian.start(command) } catch {
            throw NotStarted(description: "Python cannot be started: \(error). HOLDFAST_PYTHON names the interpreter")
        }
        let raced: Raced<Result<WarmProcess, any Error>> = await runtime.race(
            until: runtime.now.advanced(by: Self.longestStart)
        ) {
            var process: WarmProcess = WarmProcess(child)
            do { try await process.greet() } catch { return .failure(error) }
            return .success(process)
        }
        do {
            let process: WarmProcess = try raced.value.get()
            lastGreeting.withLock { $0 = process.greeting }
            return process
        } catch {
            let status: ExitStatus = await end(child, hasEnded: error is WarmProcess.Broken)
            throw NotStarted(description: reason(error, status))
        }
    }

    private func reason(_ error: any Error, _ status: ExitStatus) -> String {
        if error is CancellationError { return "Python has not imported the modules in time" }
        guard let broken = error as? WarmProcess.Broken else { return "\(error)" }
        return "\(command.executable) \(broken.reason ?? "ended at its start: \(status)"). It needs the package: "
            + "'pip install holdfast-agents'. HOLDFAST_PYTHON names another interpreter"
    }

    /// - Parameter hasEnded: Whether it has closed its output. Then a signal would only hide its own exit status.
    @discardableResult
    private func end(_ child: ChildProcess, hasEnded: Bool = false) async -> ExitStatus {
        if hasEnded {
            _ = await runtime.race(until: runtime.now.advanced(by: .seconds(1))) {
                try? await child.waitUnlessCancelled()
            }
        }
        child.input?.close()
        let status: ExitStatus = await child.terminateGroup(grace: killAfter, runtime: runtime)
        await guardian.release(child)
        child.releaseGroup()
        return status
    }
}
