import HoldfastHistory
import HoldfastRuntime

/// The steps that probes are made of.
///
/// A second grant counts only if it has arrived before the first holder's lease ends. So a slow machine makes a probe
/// undecided, which is then repeated with a longer lease; it cannot make a right lock look wrong.
final class ProbeStage {
    struct Grant {
        let holder: Contender
        let lock: String
        let lease: String?
        let token: Int64?
        let until: Instant
    }

    /// Why an attempt has shown nothing.
    struct Doubt: Error {
        let reason: String
        /// Whether another attempt would only take as long again.
        let isFinal: Bool

        init(_ reason: String, isFinal: Bool = false) {
            self.reason = reason
            self.isFinal = isFinal
        }
    }

    /// How long a free lock may be refused.
    static let patience: Duration = .seconds(10)
    /// A busy machine lets requests time out, and such a refusal could hide a mistake.
    static let requestsPerRefusal: Int = 3
    private static let attempts: Int = 4

    let a: Contender
    let b: Contender
    let library: Verification.Library
    let runtime: any Runtime
    /// The lock and the lease of the current attempt.
    var lock: String = ""
    private(set) var ttl: Duration = .zero
    private var steps: [String] = []
    private var grants: [Grant] = []

    init(_ a: Contender, _ b: Contender, library: Verification.Library, runtime: any Runtime) {
        self.a = a
        self.b = b
        self.library = library
        self.runtime = runtime
    }

    /// Repeats `body` until it shows something.
    /// - Parameter body: Throws a ``LockMistake`` or a ``Doubt``.
    func judge(_ probe: Probe, lease: Duration, _ body: () async throws -> Void) async throws -> Judgement {
        var judgement: Judgement = Judgement(probe.guarantee)
        for attempt in 0..<Self.attempts {
            // Nodes keep a counter for each name. But an earlier run of a wrong lock may have left the usual one taken.
            let suffix: String = attempt == 0 ? "" : "-" + runtime.randomHex(bytes: 4)
            lock = "\(Verification.lockPrefix)probe-\(probe.rawValue)\(suffix)"
            ttl = lease * (1 << attempt)
            steps = []
            for contender in [a, b] { try await contender.start() }
            let began: Instant = runtime.now
            var isDecided: Bool = true
            do {
                try await body()
            } catch let mistake as LockMistake {
                let span: Int64 = began.duration(to: runtime.now).nanoseconds
                judgement.accuse(Violation(mistake.sentence, steps: steps, lasting: span))
            } catch let doubt as Doubt {
                isDecided = doubt.isFinal && attempt > 0 || attempt == Self.attempts - 1
                if isDecided { judgement.doubt(doubt.reason) }
            }
            try await tidy()
            if isDecided { break }
        }
        return judgement
    }

    private func tidy() async throws {
        for contender in [a, b] { try await contender.heal() }
        for grant in grants where grant.holder.isRunning { try await release(grant) }
        grants = []
    }

    /// Adds a line to the story that a failure tells. A line that only repeats the last one is left out.
    func note(_ step: String) {
        if steps.last != step { steps.append(step) }
    }

    /// One request for the lock, or for the extension of a grant.
    /// - Returns: Nil if it is refused.
    func request(by contender: Contender, for lease: Duration? = nil, extending old: Grant? = nil) async throws
        -> Grant?
    {
        let lease: Duration = lease ?? ttl
        var request: AdapterRequest = AdapterRequest(.acquire)
        (request.lock, request.ttl, request.lease) = (lock, lease.milliseconds, old?.lease)
        let began: Instant = runtime.now
        let verb: String = old == nil ? "asks for the lock" : "extends its lease"
        switch try await contender.ask(request) {
        case .failure(let failure):
            note("\(contender.name) \(verb), and is refused (\(failure))")
            return nil
        case .success(let answer):
            let until: Instant = try answer.end(
                of: lease, asked: began, now: runtime.now, needsToken: library.issuesTokens && old == nil)
            let token: String = answer.token.map { " with the token \($0)" } ?? ""
            note("\(contender.name) \(verb), and gets it for \(lease.milliseconds) ms\(token)")
            let grant: Grant = Grant(
                holder: contender, lock: lock, lease: answer.lease ?? old?.lease, token: answer.token, until: until)
            if old == nil { grants.append(grant) }
            return grant
        }
    }

    /// Asks until the lock is granted.
    /// - Returns: Nil if that does not happen in time.
    func wait(as contender: Contender, for lease: Duration? = nil, within limit: Duration) async throws -> Grant? {
        let deadline: Instant = runtime.now.advanced(by: limit)
        repeat {
            if let grant = try await request(by: contender, for: lease) { return grant }
            try await runtime.sleep(for: .milliseconds(20))
        } while runtime.now < deadline
        return nil
    }

    /// Takes a lock that is free, or will be soon.
    func hold(as contender: Contender, for lease: Duration? = nil) async throws -> Grant {
        if let grant = try await wait(as: contender, for: lease, within: Self.patience + ttl) { return grant }
        throw Doubt("a free lock was not granted within \(Self.patience): \(steps.last ?? "")", isFinal: true)
    }

    /// - Returns: Whether the adapter reports success.
    @discardableResult
    func release(_ grant: Grant) async throws -> Bool {
        grants.removeAll { $0.holder === grant.holder && $0.until == grant.until }
        var request: AdapterRequest = AdapterRequest(.release)
        (request.lock, request.lease) = (grant.lock, grant.lease)
        guard case .failure(let failure) = try await grant.holder.ask(request) else {
            note("\(grant.holder.name) releases the lock")
            return true
        }
        note("\(grant.holder.name) releases the lock, and is told: \(failure)")
        return false
    }

    /// Judges an answer that has just arrived, to a request beside the grant of another client.
    func expect(refused second: Grant?, beside first: Grant, else mistake: LockMistake) throws {
        guard runtime.now < first.until else {
            throw Doubt("a lease of \(ttl.milliseconds) ms ended before the probe did: the machine may be too busy")
        }
        guard second != nil else { return }
        note("\(first.holder.name) still has its lease for \(runtime.now.duration(to: first.until).milliseconds) ms")
        throw mistake
    }

    /// The other client must not get the lock now.
    func expectExclusion(by grant: Grant, else mistake: LockMistake) async throws {
        let other: Contender = grant.holder === a ? b : a
        try await other.start()
        for _ in 0..<Self.requestsPerRefusal where other.isRunning {
            try expect(refused: try await request(by: other), beside: grant, else: mistake)
        }
    }
}
