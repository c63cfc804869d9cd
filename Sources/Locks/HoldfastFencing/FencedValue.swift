import FoundationEssentials
public import HoldfastLocks
public import HoldfastRedis
import HoldfastRuntime

/// A typed value in Redis that one call reads, changes and writes: under its lock, behind its fence, and once for each
/// idempotency key.
///
///     let left = try await chairs.update(key: "order-7") { count in
///         count -= 1
///         return count
///     }
///
/// The value is stored as JSON, and its lock has the same name. So Python reads and writes it with
/// `with hf.lock(name) as lease`. An update keeps the fields that `Value` does not know, such as those of newer code.
public struct FencedValue<Value: Codable & Sendable>: Sendable {
    /// A token that is stale this often is not the work of pauses: other lock nodes have raised the fence.
    private static var mostAttempts: Int { 5 }

    private let resource: RedisResource
    private let lock: LockName
    private let locks: LockCluster
    private let store: RedisClient
    private let initial: Value

    /// - Parameters:
    ///   - initial: The value before the first update.
    ///   - retention: How long idempotency keys are remembered.
    /// - Throws: ``ResourceError`` or `LockError` if the name cannot be that of a resource and of a lock.
    public init(
        _ name: String, initially initial: Value, on client: RedisClient, under locks: LockCluster,
        retention: Duration = .seconds(7 * 86_400)
    ) throws {
        resource = try RedisResource(name, on: client, retention: retention)
        lock = try LockName(name)
        (self.locks, store, self.initial) = (locks, client, initial)
    }

    /// The current value. It takes no lock, so make decisions inside an update instead.
    public func read() async throws(ResourceError) -> Value { try decoded(try await resource.read(.maximum)) }

    /// Lets `change` alter the value, and writes it.
    ///
    /// If an update with this key has been written, the call changes nothing and returns that update's result. If the
    /// lease is lost before the write, for example in a pause, `change` is called again with the newer value. So it
    /// must have no other effects. If it throws, nothing is written, and the key stays unused.
    /// - Parameters:
    ///   - key: Names this update among those of the value, such as a step's `context.idempotencyKey` or a job's
    ///     `context.idempotencyKey(step:)`. Two updates of one value need two keys.
    ///   - wait: How long to wait for the lock.
    /// - Returns: What `change` has returned. It is stored with the key, so keep it small.
    /// - Throws: `LockError`, ``ResourceError``, or what `change` throws. It is always safe to try again.
    @discardableResult
    public func update<Result: Codable & Sendable>(
        key: String, ttl: Duration = .seconds(10), wait: LockWait = .standard,
        _ change: @escaping @Sendable (inout Value) async throws -> Result
    ) async throws -> Result {
        let once = try IdempotencyKey(key.utf8.count > 256 ? PortableSHA256.hex(of: key) : key)
        try await locks.registerOnce(with: store)
        var attempt: Int = 1
        while true {
            do {
                let result: Result = try await locks.withLock(lock, ttl: ttl, wait: wait) {
                    try await write(once, $0.token, change)
                }
                guard AttemptKeys.current?.isSecondUse(of: key, on: lock.text) == true else { return result }
                throw ResourceError.invalid(
                    "this attempt has updated \(lock.text) with the same key before, so this update was not made: give "
                        + #"each its own, such as key + "/fee""#)
            } catch {
                guard isLoss(error), attempt < Self.mostAttempts, !Task.isCancelled else { throw error }
                attempt += 1
            }
        }
    }

    /// Like the other `update`, for a change without a result.
    public func update(
        key: String, ttl: Duration = .seconds(10), wait: LockWait = .standard,
        _ change: @escaping @Sendable (inout Value) async throws -> Void
    ) async throws {
        let _: Bool? = try await update(key: key, ttl: ttl, wait: wait) { value -> Bool? in
            try await change(&value)
            return nil
        }
    }

    private func write<Result: Codable>(
        _ key: IdempotencyKey, _ token: FencingToken, _ change: (inout Value) async throws -> Result
    ) async throws -> Result {
        switch try await resource.begin(key, token: token) {
        case .written(let stored):
            guard let stored, let result = try? JSONDecoder().decode(Result.self, from: Data(stored)) else {
                throw ResourceError.keyReused(key: key.text)
            }
            return result
        case .new(let stored):
            var value: Value = try decoded(stored)
            let known = try stored.map { _ in try Self.json(value) }
            let result: Result = try await change(&value)
            let json = try keepingUnknownFields(try Self.json(value), of: stored, known: known)
            _ = try await resource.apply(json, token: token, key: key, result: try Self.json(result))
            return result
        }
    }

    private func keepingUnknownFields(_ json: [UInt8], of stored: [UInt8]?, known: [UInt8]?) throws -> [UInt8] {
        guard let stored, let known, stored != known else { return json }
        let new = try StoredJSON(json)
        do {
            let merged = try new.keepingUnknownFields(of: StoredJSON(stored), known: StoredJSON(known))
            if merged == new { return json }
            // A type may still read a field that it no longer writes, and that must not override the change.
            let bytes = try Self.json(merged)
            guard let read = try? StoredJSON(Self.json(decoded(bytes))), read.agrees(with: new) else { return json }
            return bytes
        } catch is StoredJSON.Ambiguity {
            throw ResourceError.invalid(
                "the update of \(resource.name) would erase fields in a list that \(Value.self) does not know: add "
                    + "them to the type, or give the list's elements an id")
        }
    }

    private func isLoss(_ error: any Error) -> Bool {
        if case ResourceError.stale(resource.name, _, _) = error { return true }
        if case LockError.lost = error { return true }
        return false
    }

    private func decoded(_ stored: [UInt8]?) throws(ResourceError) -> Value {
        guard let stored else { return initial }
        do { return try JSONDecoder().decode(Value.self, from: Data(stored)) } catch {
            throw .invalid("the value \(resource.name) is not the JSON of a \(Value.self): \(error)")
        }
    }

    private static func json(_ value: some Encodable) throws -> [UInt8] {
        let encoder: JSONEncoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(value))
    }
}
