import HoldfastJobs
package import HoldfastRedis
import HoldfastRuntime

/// The totals of caps. They are all in the first partition, so a call gets all its shares or none.
///
/// A share counts from the last attempt of its call until the window has passed. The hash `P:hf:cap:LEDGER` has the
/// `total`, and the share of each reservation, in ``CapClaim/units(_:)``. The sorted set `P:hf:cap-times:LEDGER` has
/// the times of the reservations.
package struct CapLedgers: Sendable {
    private let store: RunStore

    package init(_ store: PartitionedRunStore) { self.store = store.first }

    /// Reserves the shares of a call. Another attempt under the same id only moves their time.
    /// - Returns: the claim that finds no room, with the total without it; nil if the call has all its shares.
    package func reserve(_ claims: [CapClaim], as id: String) async throws(RunError) -> (CapClaim, total: Double)? {
        let arguments: [String] = claims.flatMap { claim -> [String] in
            let most: String = claim.isWaived ? "" : CapClaim.units(claim.cap.most).plain
            return [claim.ledger, "\(claim.cap.window?.milliseconds ?? 0)", CapClaim.units(claim.amount).plain, most]
        }
        while true {
            let reply: RedisReply = try await store.call(Self.reserve, ([id] + arguments).map { RedisArgument($0) })
            if reply.text == "again" { continue }
            guard let parts = reply.array, parts.count == 2, let number = parts[0].integer else { return nil }
            return (claims[Int(number)], Self.amount(parts[1]))
        }
    }

    package func giveBack(_ reservation: CapReservation) async throws(RunError) {
        _ = try await store.call(Self.giveBack, ([reservation.id] + reservation.ledgers).map { RedisArgument($0) })
    }

    /// The total of a group in the cap's window. Nil for a cap without a window.
    func total(of cap: EffectCap, group: String) async throws(RunError) -> Double? {
        guard let window = cap.window else { return nil }
        while true {
            let reply: RedisReply = try await store.call(
                Self.read, [RedisArgument(cap.ledger(of: group)), RedisArgument(window.milliseconds)])
            if reply.text != "again" { return Self.amount(reply) }
        }
    }

    private static func amount(_ reply: RedisReply) -> Double {
        CapClaim.amount(units: reply.text.flatMap { Double($0) } ?? 0)
    }

    /// - `share(ledger, id)`: what a reservation has there. `add(ledger, units)`: changes the total, and returns it.
    /// - `expire(ledger, window)`: removes some shares that have left the window, and says whether that were all.
    private static let lua: String =
        Lua.prelude.source + """
            local MS = SEC * 1000 + math.floor(USEC / 1000)
            local function shares(ledger) return $runKey.cap(ledger) end
            local function times(ledger) return $runKey.capTimes(ledger) end
            local function whole(number) return string.format('%.0f', number) end
            local function share(ledger, id) return tonumber(call('HGET', shares(ledger), id) or 0) or 0 end
            local function add(ledger, units)
              call('HSET', shares(ledger), 'total', whole(math.max(0, share(ledger, 'total') + units)))
            end
            local function expire(ledger, window)
              local old = call('ZRANGEBYSCORE', times(ledger), '-inf', '(' .. int(MS - window), 'LIMIT', 0, 500)
              if #old == 0 then return true end
              local units = 0
              for _, id in ipairs(old) do units = units + share(ledger, id) end
              call('ZREM', times(ledger), unpack(old))
              call('HDEL', shares(ledger), unpack(old))
              add(ledger, -units)
              if call('EXISTS', times(ledger)) == 0 then call('DEL', shares(ledger)) end
              return #old < 500
            end

            """

    package static let reserve = RedisScript(
        ofRuns: "cap.reserve", parameters: "reservation",
        contract: """
            Reserves the shares of a call, if all its caps have room.

            - ARGV: prefix; the reservation; then for each share its ledger, the window (ms), its units, and the most
              units of the ledger or ''.
            - Returns: `ok`; `again` old shares are still being removed; `{index, total}` this share, from 0, has no
              room.
            Atomic: no total passes its limit, and a share counts once however often it is reserved.
            """,
        lua + """
            local id = $arg.reservation
            for at = $#arg.rest, #ARGV, 4 do
              local ledger, units, most = ARGV[at], tonumber(ARGV[at + 2]), tonumber(ARGV[at + 3])
              if not expire(ledger, ARGV[at + 1]) then return 'again' end
              -- Only a worker that has lost its run comes so late. It cannot begin its call.
              if field(shares(ledger), id) == 'returned' then return 'ok' end
              local own = share(ledger, id)
              local others = share(ledger, 'total') - own
              if most and units > own and others + units > most then return { (at - 3) / 4, whole(others) } end
            end
            for at = $#arg.rest, #ARGV, 4 do
              local ledger = ARGV[at]
              add(ledger, tonumber(ARGV[at + 2]) - share(ledger, id))
              call('HSET', shares(ledger), id, ARGV[at + 2])
              call('ZADD', times(ledger), int(MS), id)
              for _, key in ipairs({ shares(ledger), times(ledger) }) do call('PEXPIRE', key, ARGV[at + 1]) end
            end
            return 'ok'
            """)

    package static let giveBack = RedisScript(
        ofRuns: "cap.return", parameters: "reservation",
        contract: """
            Gives the shares of a reservation back.

            - ARGV: prefix; the reservation; its ledgers.
            - Returns: nothing.
            Atomic: a share is given back once.
            """,
        lua + """
            local id = $arg.reservation
            for _, ledger in ipairs({ unpack(ARGV, $#arg.rest) }) do
              if call('EXISTS', shares(ledger)) == 1 then
                add(ledger, -share(ledger, id))
                call('HSET', shares(ledger), id, 'returned')
                call('ZADD', times(ledger), 'NX', int(MS), id)
              end
            end
            """)

    static let read = RedisScript(
        ofRuns: "cap.total", parameters: "ledger window",
        contract: """
            Reads a total.

            - ARGV: prefix; the ledger; its window (ms).
            - Returns: its units, or `again`.
            """,
        lua + "return expire($arg.ledger, $arg.window) and whole(share($arg.ledger, 'total')) or 'again'")
}
