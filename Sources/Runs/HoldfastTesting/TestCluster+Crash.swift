public import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
public import HoldfastWorkflows

/// The moment at which a worker under test crashes. It is the first attempt of a step or a tool with this name.
public enum CrashPoint: Sendable, Hashable {
    /// The attempt is recorded, and the step's code has not begun.
    case before(String)
    /// The step's code has ended, and its result is not recorded.
    case after(String)
}

extension TestCluster {
    /// Executes a workflow on a worker that crashes, lets another worker continue the run, and returns its output.
    ///
    /// The first worker loses its connection at that point, so it records nothing more and hands nothing back.
    /// - Parameter person: Answers the run's questions, such as that about an unprotected step which was cut off.
    /// - Throws: ``StalledRun``, also if the workflow fails or never reaches the point.
    public func run<Input, Output>(
        _ workflow: Workflow<Input, Output>, _ input: Input, crashing point: CrashPoint,
        timeout: Duration = .seconds(60), person: Person? = nil
    ) async throws -> Output {
        try await run(workflow, input, agents: [:], crashing: point, timeout: timeout, person: person)
    }

    /// Like the other `run` that crashes, for a workflow that starts other runs. The point may lie in any of them.
    /// - Parameters:
    ///   - children: The workflows that it starts.
    ///   - agents: The agents that it starts, by their names.
    @_disfavoredOverload
    public func run<Input, Output, each ChildInput, each ChildOutput>(
        _ workflow: Workflow<Input, Output>, _ input: Input,
        children: repeat Workflow<each ChildInput, each ChildOutput>, agents: [String: Agent] = [:],
        crashing point: CrashPoint, timeout: Duration = .seconds(60),
        person: Person? = nil
    ) async throws -> Output {
        let id: String = try await runs.start(workflow, input).id
        var code = CodeUnderTest(agents: agents)
        code.add(workflow)
        for child in repeat each children { code.add(child) }
        try await crash(id, code, at: point, timeout: timeout, person: person)
        return try await output(of: id, workflow, among: code, patience: timeout, person: person)
    }

    /// Executes an agent on a worker that crashes at a tool, lets another worker continue, and returns the run's end.
    /// - Throws: ``StalledRun``, also if the agent never reaches the point.
    public func run(
        _ agent: Agent, _ input: String, crashing point: CrashPoint, timeout: Duration = .seconds(60),
        person: Person? = nil
    ) async throws -> RunEnd {
        let id: String = try await runs.start("agent", input).id
        let code = CodeUnderTest(agents: ["agent": agent])
        try await crash(id, code, at: point, timeout: timeout, person: person)
        return try await withWorker(code.handlers(on: runs)) {
            try await end(of: id, patience: timeout, person: person)
        }
    }

    private func crash(
        _ run: String, _ code: CodeUnderTest, at point: CrashPoint, timeout: Duration, person: Person?
    ) async throws {
        let client: RedisClient = Self.connect(store.configuration, clock: clock)
        let isReached = OneWayFlag()
        let crashed = WakeUp()
        @Sendable func pass(_ current: CrashPoint) async throws {
            if current == point, isReached.set() {
                await client.close()
                crashed.signal()
            }
            // A process that has died begins no other step either.
            if isReached.isSet { try await client.runtime.sleep(for: timeout) }
        }
        var handlers = code.handlers(on: AgentRuns(client)) { step, body in
            try await pass(.before(step))
            let result: Result<JSONValue, any Error>
            do { result = .success(try await body()) } catch { result = .failure(error) }
            try await pass(.after(step))
            return try result.get()
        }
        handlers.locks = locks
        var configuration = WorkerConfiguration()
        configuration.maintenanceInterval = .milliseconds(50)
        configuration.logsEvents = false
        let worker = try Worker(queues: [runs.queue], client: client, handlers: handlers, configuration: configuration)
        let failure: (any Error)? = await withTaskGroup(of: (any Error)?.self) { group in
            group.addTask {
                do { try await worker.run() } catch { return error }
                return nil
            }
            group.addTask {
                await crashed.wait()
                return nil
            }
            group.addTask {
                do { _ = try await end(of: run, patience: timeout, person: person, mayBeRepaired: false) } catch {
                    return error
                }
                return StalledRun(description: "the run has ended, and has not come to the point \(point)")
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        await client.close()
        if let failure, !isReached.isSet { throw failure }
        try await endLeases()
    }

    /// Saves the test the wait until the leases of the crashed worker expire.
    private func endLeases() async throws {
        let pattern = RedisArgument(runs.keys.key(.registry, RQKeys.Registry.leases.rawValue, "*"))
        for key in try await store.send(RedisCommand("KEYS", pattern)).array?.compactMap(\.text) ?? [] {
            let leases = RedisArgument(key)
            _ = try await store.send(RedisCommand("ZUNIONSTORE", leases, 1, leases, "WEIGHTS", "0.5"))
        }
    }
}
