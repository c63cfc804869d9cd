import Synchronization

/// The figures of all tasks of a load. With a histogram for each task, the histograms would push the measured data out
/// of the processor's caches.
final class Shared<Value: Sendable>: Sendable {
    let value: Mutex<Value>

    init(_ value: Value) { self.value = Mutex(value) }
}
