import HoldfastRedis

/// The gates of ``RunConcurrency`` where runs are in several partitions. A gate is in the partition of its name.
///
/// A run stands at its gates as a *member*: a text with its id, its queue and a time, which it keeps in its field
/// `member` from before it asks for a slot. The script that lets the run wait or end deletes that field, and creates a
/// job that frees the member's slots. The next activation is a new member, so a job that is late frees no slot in use.
/// A member that its run no longer has is stale for good, and anybody may remove it.
///
/// A gate is the set `P:hf:shared-slots:GATE` of the members that have a slot, and their line `P:hf:shared-line:GATE`.
package struct SharedGates: Sendable {
    /// How often a run that waits for a slot looks for stale members, in case no other run comes to do that.
    package static let checkInterval: Duration = .seconds(600)

    private let store: RunStore

    package init(_ store: RunStore) { self.store = store }

    /// Takes a slot at each gate, in their order, or puts the run into the line of the first gate that is full. The
    /// store must be the run's partition.
    /// - Parameter owner: The arguments of ``RunConcurrency/admit``.
    /// - Returns: the number of the full gate, from 1, or 0. Nil if the execution no longer has the run.
    func admit(_ run: String, _ owner: [RedisArgument], at gates: [RunConcurrency.Gate]) async throws(RunError) -> Int?
    {
        let entered: [String] = try await store.call(Self.enter, owner).array?.compactMap(\.text) ?? []
        guard entered.count == 3 else { return nil }
        let (member, created): (String, String) = (entered[0], entered[1])
        var full: Int?
        for (index, gate) in gates.enumerated() where full == nil {
            if try await !request(gate, member, created) { full = index }
        }
        // A run that has given a slot back must keep no later one, or two runs could wait for each other.
        if let full, !entered[2].isEmpty {
            for gate in gates[(full + 1)...] { try await release(member, gate.name, gate.limit) }
        }
        let arguments: [String] = [run, member, full.map { gates[$0].name } ?? ""]
        guard try await store.call(Self.settle, arguments.map { RedisArgument($0) }).integer == 1 else {
            for gate in gates { try await release(member, gate.name, gate.limit) }
            return nil
        }
        return full.map { $0 + 1 } ?? 0
    }

    /// - Returns: whether the member has a slot.
    private func request(_ gate: RunConcurrency.Gate, _ member: String, _ created: String) async throws(RunError)
        -> Bool
    {
        while let holders = try await call(Self.request, gate.name, gate.limit, [member, created]).array {
            var hasFreed: Bool = false
            // The job that frees a slot can be late, or deleted.
            for holder in holders.compactMap(\.text) where try await isStale(holder) {
                try await release(holder, gate.name, gate.limit)
                hasFreed = true
            }
            guard hasFreed else { return false }
        }
        return true
    }

    /// Frees a member's slot at a gate, or takes it out of the line.
    package func release(_ member: String, _ gate: String, _ limit: Int) async throws(RunError) {
        _ = try await call(Self.leave, gate, limit, [member])
    }

    private func isStale(_ member: String) async throws(RunError) -> Bool {
        guard let run = (try? JSONValue(text: member))?[0]?.string else { return false }
        let holder: RunStore = try await store.locate(run)
        return try await holder.call(OwnerScripts.evict, [RedisArgument(run)]).text != member
    }

    private func call(
        _ script: RedisScript, _ gate: String, _ limit: Int, _ more: [String]
    ) async throws(RunError) -> RedisReply {
        try await store.part(in: store.whole.partition(hashing: gate))
            .call(script, [RedisArgument(gate), RedisArgument(limit)] + more.map { RedisArgument($0) })
    }

    static let enter: RedisScript = RedisScript(
        ofRuns: "agent.enter", parameters: "id queue job execution",
        contract: """
            Gives a run its member, unless it has one, and records its gates.

            - ARGV: as for `RunConcurrency/admit`.
            - Returns: `{member, created, the former member or ''}`; `{'lost'}` the execution no longer has the run.
            Atomic: whoever lets the run wait or end afterwards frees all these gates.
            """,
        RunLua.prelude + RunConcurrency.ownerLua + """
            -- A run that was migrated from a single store may still stand at a gate of its own partition.
            if not known.member then vacate(id) end
            local member = known.member or cjson.encode({ id, known.home, micros })
            local gates = decode(field(run(id), $run.slots))
            for at = $#arg.rest, #ARGV, 2 do gates[ARGV[at]] = tonumber(ARGV[at + 1]) end
            call('HSET', run(id), $run.member, member, $run.slots, cjson.encode(gates))
            return { member, known.created, known.member or '' }
            """)

    static let settle: RedisScript = RedisScript(
        ofRuns: "agent.settle", parameters: "id member gate",
        contract: """
            Records the gate at which a run waits, so that it keeps its place when it has no worker.

            - ARGV: prefix; id; member; the gate, or '' if the run has all its slots.
            - Returns: 1, or 0 if the member is stale.
            """,
        RunLua.prelude + """
            local key = run($arg.id)
            if field(key, 'member') ~= $arg.member then return 0 end
            if $arg.gate == '' then call('HDEL', key, 'gate') else call('HSET', key, 'gate', $arg.gate) end
            return 1
            """)

    /// `pass(except)` gives the free slots of the gate in ARGV to the members in its line, and wakes all but one.
    private static let gate: String =
        RunLua.prelude + """
            local holders, waiting = $runKey.sharedSlots($arg.gate), $runKey.sharedLine($arg.gate)
            local member = $arg.member
            local function pass(except)
              while call('SCARD', holders) < tonumber($arg.limit) do
                local first = call('ZPOPMIN', waiting)[1]
                if not first then return end
                call('SADD', holders, first)
                if first ~= except then wakeRemote(unpack(cjson.decode(first))) end
              end
            end

            """

    static let request: RedisScript = RedisScript(
        ofRuns: "agent.request", parameters: "gate limit member created",
        contract: """
            Gives a member a slot, or a place in the line.

            - ARGV: prefix; gate; limit; member; when its run was created.
            - Returns: 1 if it has a slot, or else some members that have one.
            Atomic: a gate never has more members than its limit, and a free slot is never left while members wait for
            it.
            """,
        gate + """
            -- The slot may have been granted under a higher limit.
            if call('SCARD', holders) > tonumber($arg.limit) then call('SREM', holders, member) end
            if call('SISMEMBER', holders, member) == 0 then call('ZADD', waiting, $arg.created, member) end
            pass(member)
            return call('SISMEMBER', holders, member) == 1 and 1 or call('SRANDMEMBER', holders, 2)
            """)

    static let leave: RedisScript = RedisScript(
        ofRuns: "agent.leave", parameters: "gate limit member",
        contract: """
            Takes a member away from a gate.

            - ARGV: prefix; gate; limit; member.
            - Returns: nothing.
            Atomic: as `request`.
            """,
        gate + """
            call('SREM', holders, member)
            call('ZREM', waiting, member)
            pass()
            """)
}
