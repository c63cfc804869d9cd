import HoldfastRedis

/// The field `vote` of a node's record. It is one text with fixed places, because every step of a lock reads it: three
/// numbers in decimal digits, each followed by a space, and then the run id of the incarnation that may vote.
struct Vote {
    private static let tokenDigits: Int = 16
    private static let ttlDigits: Int = 12

    /// The node issues no token at or below this number.
    let floor: Int64
    /// The high-water mark: no token of the node is above it.
    let high: Int64
    /// False if the node was retired while it was blank.
    let hasMaximumTTL: Bool
    /// Empty if no incarnation may vote.
    let voter: String

    /// Nil if the text has another form.
    init?(_ text: String) {
        let parts = text.split(separator: " ", omittingEmptySubsequences: false)
        guard parts.count == 4, parts.map(\.count).prefix(3) == [Self.tokenDigits, Self.tokenDigits, Self.ttlDigits],
            let floor = Int64(parts[0]), let high = Int64(parts[1]), let maximumTTL = Int64(parts[2])
        else { return nil }
        self.floor = floor
        self.high = high
        hasMaximumTTL = maximumTTL > 0
        voter = String(parts[3])
    }

    /// The parts of the variable `vote`, and the formats that write them. The maximum TTL is in ms. In the vote of a
    /// store it has a plus sign.
    static let luaNames: LuaNames = {
        let highStart = tokenDigits + 2
        let ttlStart = highStart + tokenDigits + 1
        let voterStart = ttlStart + ttlDigits + 1
        let token = "%0\(tokenDigits).0f"
        return .macros([
            "vote.floor": "string.sub(vote, 1, \(tokenDigits))",
            "vote.high": "string.sub(vote, \(highStart), \(ttlStart - 2))",
            "vote.maximumTTL": "string.sub(vote, \(ttlStart), \(voterStart - 2))",
            "vote.voter": "string.sub(vote, \(voterStart))",
            "vote.isOfStore": "string.byte(vote, \(ttlStart)) == \(UInt8(ascii: "+"))",
            "vote.beforeHigh": "string.sub(vote, 1, \(highStart - 1))",
            "vote.behindHigh": "string.sub(vote, \(ttlStart - 1))",
            "vote.withoutVoter": "string.sub(vote, 1, \(voterStart - 1))",
            "vote.formatHigh": "string.format('\(token)', @1)",
            "vote.formatFloorAndHigh": "string.format('\(token) \(token)', @1, @2)",
            "vote.format": "string.format('\(token) \(token) %0\(ttlDigits).0f ', @1, @2, @3)",
            "vote.formatOfStore": "string.format('\(token) \(token) +%0\(ttlDigits - 1).0f ', @1, @2, @3)",
        ])
    }()
}
