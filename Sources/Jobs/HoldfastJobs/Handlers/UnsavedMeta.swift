import Foundation
import HoldfastRedis
import Synchronization

/// The values of RQ's `meta` that one execution has set and that are not saved yet.
final class UnsavedMeta: Sendable {
    private let makeAddress: @Sendable () -> [RedisArgument]

    private struct State {
        /// All values that this execution has set.
        var values: [String: [UInt8]] = [:]
        var isDirty = false
        /// The stored `meta`, after it was read once.
        var base: [UInt8]?
        var isInBatch: Bool = false
        var isClosed: Bool = false
        var closing: CheckedContinuation<Void, Never>?
    }

    private let state = Mutex(State())

    /// - Parameter address: Evaluated only when it is needed, which it is not for most jobs.
    init(address: @autoclosure @escaping @Sendable () -> [RedisArgument]) { makeAddress = address }

    /// The arguments by which scripts identify the execution: queue, job, execution.
    var address: [RedisArgument] { makeAddress() }

    var isDirty: Bool { state.withLock { $0.isDirty } }
    var base: [UInt8]? {
        get { state.withLock { $0.base } }
        set { state.withLock { $0.base = newValue } }
    }

    func set(_ name: String, _ json: [UInt8]) {
        state.withLock {
            $0.values[name] = json
            $0.isDirty = true
        }
    }

    /// - Returns: false if the execution has ended. Otherwise ``leaveBatch()`` must follow.
    func enterBatch() -> Bool {
        state.withLock {
            $0.isInBatch = !$0.isClosed
            return $0.isInBatch
        }
    }

    func leaveBatch() {
        let closing: CheckedContinuation<Void, Never>? = state.withLock {
            $0.isInBatch = false
            return $0.closing.take()
        }
        closing?.resume()
    }

    /// Keeps it out of later batches, and waits for the one that has it now.
    func close() async {
        let isInBatch: Bool = state.withLock {
            $0.isClosed = true
            return $0.isInBatch
        }
        guard isInBatch else { return }
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            state.withLock {
                if $0.isInBatch { $0.closing = continuation } else { continuation.resume() }
            }
        }
    }

    /// The values to save. They count as saved from now on.
    func take() -> [String: [UInt8]] {
        state.withLock {
            $0.isDirty = false
            return $0.values
        }
    }

    /// Marks the values as unsaved, after saving them has failed.
    func markUnsaved() { state.withLock { $0.isDirty = true } }

    func value(_ name: String) -> [UInt8]? { state.withLock { $0.values[name] } }

    /// Adds `values` to the JSON object `base`. Nil if the base is not a JSON object, for example a pickle, which must
    /// not be overwritten.
    static func merge(_ base: [UInt8], _ values: [String: [UInt8]]) -> [UInt8]? {
        var object: [String: Any] = [:]
        if !base.isEmpty {
            guard let parsed = try? JSONSerialization.jsonObject(with: Data(base)) as? [String: Any] else { return nil }
            object = parsed
        }
        for (name, json) in values {
            object[name] = try? JSONSerialization.jsonObject(with: Data(json), options: .fragmentsAllowed)
        }
        let options: JSONSerialization.WritingOptions = [.sortedKeys, .withoutEscapingSlashes]
        return (try? JSONSerialization.data(withJSONObject: object, options: options)).map { Array($0) }
    }
}
