import Glibc
import Logging

/// Takes all tasks and actors away from Swift's pool of threads. The hook is no public interface of Swift's runtime.
func captureTasks() throws {
    typealias Hook = @convention(c) (UnsafeRawPointer, UnsafeRawPointer) -> Void
    guard let hook = dlsym(nil, "swift_task_enqueueGlobal_hook") else {
        throw Unexpected("this version of Swift has no swift_task_enqueueGlobal_hook, which the simulator needs")
    }
    hook.assumingMemoryBound(to: Hook?.self).pointee = { job, _ in
        let generic = unsafeBitCast((0, 0), to: UnownedSerialExecutor.self)
        world.current?.add { unsafeBitCast(job, to: UnownedJob.self).runSynchronously(on: generic) }
    }
    LoggingSystem.bootstrap { _ in StoryLog() }
}

private struct StoryLog: LogHandler {
    var metadata: Logger.Metadata = [:]
    var logLevel: Logger.Level = .warning

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { world.tell("\(world.current?.hostName ?? "") logs: \("\(event.message)".prefix(200))") }
}
