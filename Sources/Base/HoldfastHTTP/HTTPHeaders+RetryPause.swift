package import HoldfastRuntime

extension HTTPHeaders {
    /// How long an answer asks to wait before the next request (`Retry-After`); nil if it does not.
    ///
    /// Zero is no answer: some servers always send it, and by a clock that is fast here each date has passed.
    package func retryPause(now: WallTime) -> Duration? {
        self["Retry-After"].flatMap { RetryAfter.wait($0, now: now) }.flatMap { $0 > .zero ? $0 : nil }
    }
}
