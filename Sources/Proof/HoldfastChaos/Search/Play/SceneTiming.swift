/// The leases and waits of a scene.
struct SceneTiming: Sendable {
    /// The lease whose end a scene waits for.
    private(set) var short: Duration
    /// The lease that outlasts a scene.
    private(set) var long: Duration
    /// How long a short lease really keeps others out. Some servers count whole seconds.
    private(set) var expiry: Duration
    /// How long a free lock may be refused.
    private(set) var patience: Duration = .seconds(3)
    private let longestLease: Duration

    private static let longestPatience: Duration = .seconds(8)

    /// The parameters are the library's limits, if it has any.
    init(shortestLease: Duration?, longestLease: Duration?) {
        self.longestLease = longestLease ?? .seconds(60)
        short = max(min(.milliseconds(500), self.longestLease / 4), shortestLease ?? .zero)
        long = min(max(.seconds(4), short * 4), self.longestLease)
        expiry = short
    }

    /// How long a rival keeps the lock from a client that waits for it.
    var wait: Duration { long / 20 }

    /// The timing with which a scene is repeated, because a busy machine may have decided it.
    var relaxed: SceneTiming {
        var timing: SceneTiming = self
        timing.short = max(short, min(short * 2, longestLease / 4))
        timing.long = min(long * 2, longestLease)
        timing.expiry += timing.short - short
        timing.patience = Self.longestPatience
        return timing
    }

    /// Whether the library has no lease that is much longer than its shortest one.
    var isFixed: Bool { longestLease < short * 4 }

    /// The timing whose short lease is the long one, with which the commands were learned. A library may send a
    /// command only while much of its lease is left.
    var stretched: SceneTiming {
        var timing: SceneTiming = self
        timing.short = max(short, min(long, longestLease / 4))
        timing.long = max(long, min(timing.short * 4, longestLease))
        timing.expiry += timing.short - short
        return timing
    }

    /// A library that rounds leases up to a second is asked for a second, so that the scenes know when they end.
    mutating func observe(expiry measured: Duration) {
        expiry = min(max(expiry, measured), Self.longestPatience)
        if expiry >= .milliseconds(950) { short = max(short, min(.seconds(1), longestLease / 4)) }
        long = min(max(long, expiry * 3), longestLease)
    }
}
