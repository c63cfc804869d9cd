import HoldfastProcess
import HoldfastRuntime

/// The probes in which A is paused beyond its lease, and acts as a holder when B has the lock.
extension ProbeStage {
    func releaseLate() async throws {
        let old: Grant = try await hold(as: a, for: ttl / 2)
        let new: Grant = try await overtake(old)
        try await release(old)
        try await expectExclusion(by: new, else: .releaseWithoutCompare)
    }

    func extendLate() async throws {
        let old: Grant = try await hold(as: a, for: ttl / 2)
        let new: Grant = try await overtake(old)
        try expect(refused: try await request(by: a, extending: old), beside: new, else: .extensionWithoutCompare)
    }

    /// A writes after B's read, which B's own write would then overwrite, and again after that write.
    func writeLate(to register: String) async throws {
        let old: Grant = try await hold(as: a, for: ttl / 2)
        try await use(register, .read, under: old)
        let new: Grant = try await overtake(old)
        if let first = old.token, let second = new.token, second <= first { throw LockMistake.tokenDoesNotGrow }
        for operation in [AdapterRequest.Operation.read, .write] {
            guard try await use(register, operation, under: new) else { throw Doubt("B's token was refused") }
            if try await use(register, .write, under: old) {
                throw library.issuesTokens ? LockMistake.fenceIgnoresToken : LockMistake.noTokens
            }
        }
    }

    func forget(_ register: String) async throws {
        var request: AdapterRequest = AdapterRequest(.forget)
        request.register = register
        try await a.start()
        _ = try await a.ask(request)
    }

    /// - Returns: B's grant.
    private func overtake(_ old: Grant) async throws -> Grant {
        a.signal(.stop)
        defer { a.signal(.resume) }
        note("A is paused until its lease has ended")
        try await runtime.sleep(until: old.until)
        return try await hold(as: b)
    }

    /// - Returns: Whether the register has accepted the request.
    @discardableResult
    private func use(_ register: String, _ operation: AdapterRequest.Operation, under grant: Grant) async throws -> Bool
    {
        var request: AdapterRequest = AdapterRequest(operation)
        (request.register, request.token, request.value) = (register, grant.token, operation == .write ? 1 : nil)
        let step: String = "\(grant.holder.name) \(operation.rawValue)s the register"
        guard case .failure(let failure) = try await grant.holder.ask(request) else {
            note(step)
            return true
        }
        note("\(step), and is refused (\(failure))")
        // A library may also refuse by itself, because it knows that the lease has ended.
        guard failure.kind == .stale || failure.kind == .lost else { throw Doubt("\(step), and is told: \(failure)") }
        return false
    }
}
