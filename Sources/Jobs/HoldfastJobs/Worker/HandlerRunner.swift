import HoldfastRuntime

/// A task of the worker that runs one handler after the other.
///
/// A task cannot be cancelled for one handler only. So a runner ends after a handler that was interrupted, and the
/// worker starts another runner.
final class HandlerRunner: Sendable {
    let interrupted = OneShot<Void>()
}
