package import HoldfastRedis
package import HoldfastRuntime

/// The number above which a node begins to issue tokens when an operator admits it.
public enum AdmissionFloor: Sendable, Hashable {
    /// The largest number that a majority of other admitted nodes knows. Without such a majority the admission is
    /// refused.
    case fromOtherNodes
    /// At least this number. It must not be smaller than any token that was ever issued: use the largest token that the
    /// fenced resources remember, for example.
    case atLeast(Int64)
    /// At least the number of microseconds since 2020, by the clock of this machine or of the node, whichever is ahead.
    ///
    /// This is safe if the cluster was initialised after 2020 and has granted less than half a million locks a second
    /// on average. Each grant raises the largest number in the cluster by two at most (and each admission by about a
    /// thousand), so all tokens are smaller than the floor. The clocks reach the largest allowed number, 2^52, in 2162.
    ///
    /// Refused if the two clocks differ by more than ten seconds. One of them is then wrong, and with a clock that is
    /// behind, tokens could be issued twice.
    case fromClock

    /// The largest floor that is accepted. It leaves the same number of tokens above it.
    public static let maximum: Int64 = 1 << 52

    /// The floor that a clock gives; nil before 2020 or beyond ``maximum``.
    static func value(at time: WallTime) -> Int64? {
        let value = time.microseconds - 1_577_836_800_000_000
        return (0...maximum).contains(value) ? value : nil
    }
}

extension RedisReply {
    /// The reply to TIME; nil if it has another shape.
    package var time: WallTime? {
        guard let parts = array, parts.count == 2, let seconds = parts[0].integer, let microseconds = parts[1].integer,
            (0...1 << 40).contains(seconds), (0..<1_000_000).contains(microseconds)
        else { return nil }
        return WallTime(microseconds: seconds * 1_000_000 + microseconds)
    }
}

extension RedisClient {
    /// The server's time; nil if it tells none.
    func time() async throws(RedisError) -> WallTime? { try await send(RedisCommand("TIME").idempotent).time }

    /// The number of ``AdmissionFloor/fromClock`` at this server.
    func clockFloor(_ runtime: any Runtime) async throws(RedisError) -> Result<Int64, OperatorAdmission.Refusal> {
        let before = runtime.wallTime
        guard let remote = try await time() else {
            return .failure(.init(sentence: "it does not tell its time: let its user call TIME"))
        }
        let after = runtime.wallTime
        let limit: Int64 = 10_000_000
        guard remote.microseconds >= before.microseconds - limit, remote.microseconds <= after.microseconds + limit
        else {
            return .failure(
                .init(sentence: "its clock and this machine's differ by more than 10 s, so one is wrong: set it right"))
        }
        guard let number = AdmissionFloor.value(at: max(remote, after)) else {
            return .failure(.init(sentence: "the clocks are not after 2020: set them right"))
        }
        return .success(number)
    }
}
