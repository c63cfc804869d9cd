import HoldfastAgents
import HoldfastLocks
import HoldfastResources
import HoldfastRuntime
import HoldfastWorkflows

// The protocol of locks and values:
//
// - `lock`. Fields: `names`, `ttl`, `wait` (missing: no limit), `kind`, `hold_at_most`, `in_workflow`, `dry_run`.
//   Reply: after `stop`; events `held` with `token`, and `lost`.
// - `lock.reenter`. Fields: `lock`: the id of an enclosing block's request; `names`, `kind`, `in_workflow`,
//   `of_caller`. Reply: null if the block may run under that lease. Let such blocks take turns, and stop the
//   enclosing request only when all have ended.
// - `lock.check`. Fields: `lock`: the id of that request. Reply: the seconds left.
// - `lock.enter`. Fields: `key` for the run and the names, the number of the `block` in its code, `token`. Reply:
//   `gap`: whether somebody had the lock while the run waited there; `note`.
// - `lock.leave`. Fields: the same, that `note`, `run`, `unwinds`, `has_steps`. Reply: null.
// - `election.leader`. Fields: `name`, `in_workflow`. Reply: `candidate` and `term`, or null.
// - `election.next`. Fields: the same, and the `term` that you know: 0 for no leader, missing for nothing. Reply: the
//   same, as soon as it differs.
// - `value.read`. Fields: `name`; `token` raises the fence; with `lock`, the id of a reader's request, only a later
//   writer makes that token stale. Reply: a text, or null.
// - `value.write`. Fields: `name`, `value`, `token`, `key`. Reply: the number of the write.
// - `map.write`. Fields: `name`, `token`, `clear`, `delete`, `add`, `put`. Reply: null.
// - `map.read`. Fields: `name`, `keys`. Reply: texts or nulls.
// - `map.range`. Fields: `name`, `prefix`, `after`, `before`, `reverse`, `limit`. Reply: `entries`, 200 at most, and
//   `more`.
//
// A lock has one of these kinds:
//
// - `exclusive`, the default; only this kind can have several names.
// - `shared`; let no write use its token.
// - `slot`. Further fields: `slots`. `held` also has: `slot`: the name of the slot's lock.
// - `leader`, which takes no `hold_at_most`. Further fields: `candidate`. `held` also has: `candidate`.
//
// With `hold_at_most`, the reply after `lost` waits for `stop`, so that the block can end before the next holder
// begins.
//
// Set `in_workflow` for a request of a workflow's own code, and `of_caller` if that code has not taken the enclosing
// lock itself. The program then refuses what a replay cannot repeat. With `dry_run` it only makes this check, and
// takes no lock.

/// Locks, and the values that their tokens protect.
extension BridgeSession {
    func lock(_ request: OpenRequest) async throws -> JSONValue {
        let order: LockOrder = try LockOrder(request.fields)
        let name: LockName = order.names[0]
        if request.fields.flag("in_workflow"), let refusal = order.refusalInWorkflow { throw refusal.error(for: name) }
        if request.fields.flag("dry_run") { return .null }
        let locks: LockCluster = try await servers.locks()
        let limit: Duration? = order.holdAtMost
        switch order.kind {
        case .exclusive where order.names.count == 1:
            try await locks.withLock(name, ttl: order.ttl, wait: order.wait, holdAtMost: limit) { lease in
                await self.hold(lease, for: request, order)
            }
        case .exclusive:
            try await locks.withLocks(order.names, ttl: order.ttl, wait: order.wait, holdAtMost: limit) { lease in
                await self.hold(lease, for: request, order)
            }
        case .shared:
            try await locks.withSharedLock(name, ttl: order.ttl, wait: order.wait, holdAtMost: limit) { lease in
                await self.hold(lease.underlying, for: request, order)
            }
        case .slot(let slots):
            try await locks.withSlot(of: name, slots: slots, ttl: order.ttl, wait: order.wait, holdAtMost: limit) {
                await self.hold($0, for: request, order, telling: ["slot": .string($0.name.text)])
            }
        case .leader(let candidate):
            try await Election(name, on: locks, ttl: order.ttl).lead(as: candidate, wait: order.wait) {
                await self.hold($0.lease, for: request, order, telling: ["candidate": .string($0.candidate)])
            }
        }
        return .null
    }

    /// Stands for the client's block, and returns when the lock may be released.
    private func hold(
        _ lease: Lease, for request: OpenRequest, _ order: LockOrder, telling details: [String: JSONValue] = [:]
    ) async {
        request.hold(for: order.ttl, lease)
        var held: [String: JSONValue] = details
        held["token"] = .integer(lease.token.rawValue)
        peer.tell("held", to: request.id, held)
        await request.stopped()
        guard Task.isCancelled else { return }
        // The reply waits for the release, which takes long if the nodes are away.
        peer.tell("lost", to: request.id)
        // A block that has reached its limit gets the rest of the lease to end, before the next holder begins.
        if order.holdAtMost != nil { await request.givenUp() }
    }

    /// Fails unless a block may run under the lease of another request.
    func reenterLock(_ fields: Fields) async throws -> JSONValue {
        let order: LockOrder = try LockOrder(fields)
        guard order.kind == .exclusive || order.kind == .shared else {
            throw BridgeError(.invalid, "only an exclusive or a shared lock can be re-entered")
        }
        let refusal: WorkflowRefusal? = fields.flag("of_caller") ? .leaseOfCaller : order.refusalInWorkflow
        if fields.flag("in_workflow"), let refusal { throw refusal.error(for: order.names[0]) }
        let lease: Lease = try heldLease(fields)
        let mode: LockMode = order.kind == .shared ? .shared : .exclusive
        try await servers.locks().checkReentry(of: lease, names: order.names, mode: mode)
        return .null
    }

    /// - Returns: the seconds for which the lease is valid without another renewal.
    func checkLock(_ fields: Fields) throws -> JSONValue {
        let lease: Lease = try heldLease(fields)
        try lease.checkValid()
        return .number(runtime.now.duration(to: lease.validUntil).seconds)
    }

    private func heldLease(_ fields: Fields) throws -> Lease {
        guard let holder = request(try fields.integer("lock")), let lease = holder.lease, !holder.isExpired else {
            throw BridgeError(.leaseLost, "the lease has ended")
        }
        return lease
    }

    func readValue(_ fields: Fields) async throws -> JSONValue {
        let resource: RedisResource = try await resource(fields)
        let bytes: [UInt8]?
        if let reader = try fields.optionalInteger("lock").flatMap({ request($0)?.lease?.readToken }) {
            bytes = try await resource.raise(to: reader)
        } else if let token = try fields.optionalInteger("token") {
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
