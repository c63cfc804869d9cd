package import HoldfastRuntime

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
        let started = OneShot<OwnedTask>()
        let result = OneShot<Value>()
        starts.yield { [runtime] in started.resolve(runtime.own { result.resolve(await work()) }) }
        let task: OwnedTask = await started.value()
        defer { withExtendedLifetime((self, task)) {} }
        return await result.value { task.cancel() }
    }
}

extension CallerTask? {
    /// Returns when the work has ended. Cancelling the current task cancels the work.
    package func run<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) async -> Value {
        if let self { await self.run(work) } else { await work() }
    }
}
