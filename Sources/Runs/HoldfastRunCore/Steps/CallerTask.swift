package import HoldfastRuntime
import Synchronization

/// Runs work with the task-local values of the task that has created it, such as its span and the locks that it holds.
///
/// Swift passes these values only to new tasks. So this keeps a task of its creator, which starts the work.
package final class CallerTask: Sendable {
    private let runtime: any Runtime
    private let starts: AsyncStream<@Sendable () -> Void>.Continuation
    /// It ends with this object.
    private let starter: OwnedTask

    package init(_ runtime: any Runtime) {
        let (stream, starts) = AsyncStream.makeStream(of: (@Sendable () -> Void).self)
        self.runtime = runtime
        self.starts = starts
        starter = runtime.own { for await start in stream { start() } }
    }

    fileprivate func run<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) async -> Value {
        let worker = Worker()
        let result = OneShot<Value>()
        starts.yield { [runtime] in worker.adopt(runtime.own { result.resolve(await work()) }) }
        defer { withExtendedLifetime((self, worker)) {} }
        return await result.value { worker.cancel() }
    }

    /// The task of one piece of work. It may be cancelled before it exists.
    private final class Worker: Sendable {
        private let state = Mutex<(task: OwnedTask?, isCancelled: Bool)>((nil, false))

        func adopt(_ task: OwnedTask) {
            let isCancelled: Bool = state.withLock { state in
                state.task = task
                return state.isCancelled
            }
            if isCancelled { task.cancel() }
        }

        func cancel() {
            let task: OwnedTask? = state.withLock { state in
                state.isCancelled = true
                return state.task
            }
            task?.cancel()
        }
    }
}

extension CallerTask? {
    /// Returns when the work has ended. Cancelling the current task cancels the work.
    package func run<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) async -> Value {
        if let self { await self.run(work) } else { await work() }
    }
}
