import HoldfastRedis
import HoldfastRuntime
import Synchronization
import Testing

@testable import HoldfastLocks

/// Which task gets the lock next, and with which token.
@Suite struct LockLineTests {
    private let start = Instant(nanoseconds: 1_000_000_000)

    private func at(_ milliseconds: Int64) -> Instant { start.advanced(by: .milliseconds(milliseconds)) }

    private func request(ttl: Duration = .seconds(10), mayBePassed: Bool = true) throws -> LockRequest {
        LockRequest(try LockName("line"), ttl: ttl, mayBePassed: mayBePassed)
    }

    private func lease(_ token: Int64, _ request: LockRequest) -> Lease {
        let owner = "owner"
        return Lease(
            OwnerRequests(request, owner: owner, keys: LockKeys(prefix: "")), token: FencingToken(rawValue: token),
            owner: owner, began: start, rounds: 1, holders: [0, 1, 2], storing: [0, 1, 2],
            validity: Validity(start: start, ttl: request.ttl), runtime: LiveRuntime())
    }

    private func count(_ succession: LockLine.Succession) -> Int? {
        if case .reserve(let count) = succession { count } else { nil }
    }

    private func isFree(_ succession: LockLine.Succession) -> Bool {
        if case .free = succession { true } else { false }
    }

    /// Somebody else may have had the lock after the reservation, with a larger token than those that were reserved.
    @Test func reservedTokensGoToThoseWhoAskedBefore() throws {
        var line = LockLine()
        let first = lease(4, try request())
        for since in [1, 2, 20] as [Int64] { line.join(LockLine.Ticket(try request(), since: at(since))) }
        _ = line.hold(first)
        var step = line.succeed(first, at: at(10))
        #expect(count(step) == 3)
        line.reserved(TokenReservation(last: FencingToken(rawValue: 10), began: at(10)), by: first)

        var holder = first
        for token in [6, 8] as [Int64] {
            guard case .passed(let next) = line.succeed(holder, at: at(11)) else {
                Issue.record("nobody got token \(token)")
                return
            }
            holder = try #require(next.lease.withLock { $0 })
            #expect(holder.token.rawValue == token && holder.storedToken.rawValue == 10 && holder.began == at(10))
            #expect(holder.owner == first.owner && holder.rounds == 0 && holder.validUntil == first.validUntil)
        }
        step = line.succeed(holder, at: at(12))
        #expect(isFree(step))
    }

    @Test func aLockIsFreedAfterAWhileForOtherProcesses() throws {
        var line = LockLine()
        let holder = lease(4, try request())
        line.join(LockLine.Ticket(try request(), since: start))
        _ = line.hold(holder)
        var step = line.succeed(holder, at: at(49))
        #expect(count(step) == 1)
        step = line.succeed(holder, at: at(50))
        #expect(isFree(step))
    }

    /// The next holder relies on nearly its whole TTL.
    @Test func aShortLeaseIsPassedOnForATenthOfItsTTL() throws {
        var line = LockLine()
        let short = try request(ttl: .milliseconds(100))
        let holder = lease(4, short)
        line.join(LockLine.Ticket(short, since: start))
        _ = line.hold(holder)
        var step = line.succeed(holder, at: at(9))
        #expect(count(step) == 1)
        step = line.succeed(holder, at: at(10))
        #expect(isFree(step))
    }

    @Test func onlyEqualRequestsOfWithLockArePassedOn() throws {
        let usual = try request()
        for other in [try request(ttl: .seconds(5)), try request(mayBePassed: false)] {
            var line = LockLine()
            let holder = lease(4, usual)
            line.join(LockLine.Ticket(other, since: start))
            line.join(LockLine.Ticket(usual, since: start))
            _ = line.hold(holder)
            let step = line.succeed(holder, at: at(1))
            #expect(isFree(step))
        }
        var line = LockLine()
        line.join(LockLine.Ticket(usual, since: start))
        let isKept = line.hold(lease(4, try request(mayBePassed: false)))
        #expect(!isKept)
    }

    /// When the next task competes at the nodes, the holder passes nothing on any more.
    @Test func aHolderThatTookTooLongHasLostItsPlace() throws {
        var line = LockLine()
        let holder = lease(4, try request())
        for _ in 1...2 { line.join(LockLine.Ticket(try request(), since: start)) }
        _ = line.hold(holder)
        _ = line.next()
        let step = line.succeed(holder, at: at(1))
        #expect(isFree(step) && !line.isHeld(by: holder))
    }
}
