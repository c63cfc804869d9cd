internal import CCurl
internal import HoldfastRuntime

/// The value of a Retry-After header (RFC 9110 §10.2.3): whole seconds, or a date.
enum RetryAfter {
    /// How long to wait from `now` on. Nil when the value is neither; zero for a date in the past.
    static func wait(_ value: String, now: WallTime) -> Duration? {
        if !value.isEmpty, value.utf8.allSatisfy({ $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }) {
            return .seconds(Int64(value) ?? Int64(Int32.max))
        }
        let date = curl_getdate(value, nil)
        return date < 0 ? nil : max(.zero, .seconds(date) - .microseconds(now.microseconds))
    }
}
