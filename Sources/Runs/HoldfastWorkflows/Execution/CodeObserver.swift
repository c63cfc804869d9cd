import HoldfastAgents
import HoldfastJobs
import HoldfastLocks

/// Tells an execution what its code does with clients and locks.
struct CodeObserver: ClientCall.Recorder, LockBlockObserver {
    /// The tasks of a client may inherit this value, and outlive the execution.
    private weak var execution: CodeExecution?
    /// The step of another run in which this one is executed.
    private let outerStep: ObjectIdentifier? = StreamPart.ofStep.map(ObjectIdentifier.init)

    private init(_ execution: CodeExecution) { self.execution = execution }

    static func watching(_ execution: CodeExecution, _ code: () async -> RunEnd) async -> RunEnd {
        let observer = CodeObserver(execution)
        return await ClientCall.$inheritedRecorder.withValue(observer) {
            await LockCluster.$blockObserver.withValue(observer) { await code() }
        }
    }

    /// Steps and unstructured tasks inherit the observer too, but run on another executor.
    var isInCode: Bool {
        execution?.executor.currentTurn != nil && StreamPart.ofStep.map(ObjectIdentifier.init) == outerStep
    }

    func record(_ call: ClientCall) async throws -> JSONValue {
        guard let execution else { throw WorkflowPause() }
        return try await execution.record(call)
    }

    func wait(for acquisition: @escaping @Sendable () async throws -> Lease) async throws -> Lease {
        guard isInCode, let execution else { return try await acquisition() }
        return try await execution.waitForLock(acquisition)
    }

    func hasEntered(_ lease: Lease) -> Bool { Branch.current.locks.contains { $0.name == lease.name.text } }

    func observe<Value: Sendable>(
        _ lease: Lease, revoke: @escaping @Sendable () async -> Void, _ body: @Sendable () async throws -> Value
    ) async throws -> Value {
        guard isInCode, let execution else { return try await body() }
        return try await execution.inLockBlock(lease, revoke: revoke, body)
    }
}
