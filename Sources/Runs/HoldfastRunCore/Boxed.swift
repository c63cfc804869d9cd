/// Keeps a large value that seldom changes on the heap. Each step copies its tool and its run's state many times, and
/// a copy retains every reference that lies in them directly.
final class Boxed<Value: Sendable>: Sendable {
    let value: Value

    init(_ value: Value) { self.value = value }
}
