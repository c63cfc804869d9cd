import Synchronization

/// What higher modules have learnt about a client's server, with one value for each type. It belongs to the client, so
/// that two clients in one process know as little of each other as two machines do.
package final class ClientStorage: Sendable {
    private let values: Mutex<[ObjectIdentifier: any Sendable]> = Mutex([:])

    /// - Parameter initial: The value before its first change.
    package func change<Value: Sendable, Result: Sendable>(
        _ initial: @autoclosure () -> Value, _ body: (inout Value) -> Result
    ) -> Result {
        values.withLock { values in
            var value = values.removeValue(forKey: ObjectIdentifier(Value.self)) as? Value ?? initial()
            defer { values[ObjectIdentifier(Value.self)] = value }
            return body(&value)
        }
    }

    /// Gives all users of the client the same object of a type, for as long as one of them keeps it.
    package func shared<Object: AnyObject & Sendable>(_ make: () -> Object) -> Object {
        change(Weak<Object>()) { kept in
            let object = kept.object ?? make()
            kept.object = object
            return object
        }
    }

    private struct Weak<Object: AnyObject & Sendable>: Sendable { weak var object: Object? }
}
