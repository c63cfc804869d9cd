import HoldfastAgents
import HoldfastLocks
import HoldfastResources
import HoldfastRuntime

/// Locks, and the values that their tokens protect.
extension BridgeSession {
    func lock(_ request: OpenRequest) async throws -> JSONValue {
        let names: [LockName] = try Set(request.fields.texts("names")).sorted().map { try LockName($0) }
        let ttl: Duration = try request.fields.span("ttl") ?? .seconds(10)
        let wait: LockWait = try request.fields.span("wait").map { $0 == .zero ? .none : .upTo($0) } ?? .forever
        let hold: @Sendable (Lease) async -> Void = { [peer] lease in
            request.hold(for: ttl, lease)
            peer.tell("held", to: request.id, ["token": .integer(lease.token.rawValue)])
            await request.stopped()
            // The reply waits for the release, which takes long if the nodes are away.
            if Task.isCancelled { peer.tell("lost", to: request.id) }
        }
        let locks: LockCluster = try await servers.locks()
        if names.count == 1 {
            try await locks.withLock(names[0], ttl: ttl, wait: wait, hold)
        } else {
            try await locks.withLocks(names, ttl: ttl, wait: wait, hold)
        }
        return .null
    }

    /// - Returns: the seconds for which the lease is valid without another renewal.
    func checkLock(_ fields: Fields) throws -> JSONValue {
        guard let holder = request(try fields.integer("lock")), let lease = holder.lease, !holder.isExpired else {
            throw BridgeError(.leaseLost, "the lease has ended")
        }
        try lease.checkValid()
        return .number(runtime.now.duration(to: lease.validUntil).seconds)
    }

    func readValue(_ fields: Fields) async throws -> JSONValue {
        let resource: RedisResource = try await resource(fields)
        let bytes: [UInt8]?
        if let token = try fields.optionalInteger("token") {
            bytes = try await resource.raise(to: FencingToken(rawValue: token))
        } else {
            bytes = try await resource.read(.maximum)
        }
        return .text(bytes.map { String(decoding: $0, as: UTF8.self) })
    }

    func writeValue(_ fields: Fields) async throws -> JSONValue {
        let receipt: WriteReceipt = try await resource(fields).apply(
            Array(try fields.text("value").utf8), token: FencingToken(rawValue: try fields.integer("token")),
            key: IdempotencyKey(try fields.optionalText("key") ?? runtime.randomHex(bytes: 16)))
        return .integer(receipt.sequence)
    }

    func enterLockBlock(_ fields: Fields) async throws -> JSONValue {
        var block = try lockBlock(fields)
        try await block.enter(in: try await servers.runs())
        return ["gap": .bool(block.hasGap), "note": block.note?.json ?? .null]
    }

    func leaveLockBlock(_ fields: Fields) async throws -> JSONValue {
        try await lockBlock(fields).leave(
            try fields.text("run"), isUnwinding: fields.flag("unwinds"), hasSteps: fields.flag("has_steps"),
            in: try await servers.runs())
        return .null
    }

    private func lockBlock(_ fields: Fields) throws -> LockBlock {
        LockBlock(
            key: try fields.text("key"), id: .integer(try fields.integer("block")), token: try fields.integer("token"),
            note: LockBlock.Note(fields["note"]))
    }

    func map(_ fields: Fields) async throws -> FencedMap {
        try await FencedMap(try fields.text("name"), in: try await servers.runs())
    }

    private func resource(_ fields: Fields) async throws -> RedisResource {
        try RedisResource(try fields.text("name"), on: try await servers.runs().client)
    }
}
