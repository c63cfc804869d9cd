/// Decides from the latest reports of all Sentinels which server is the primary, as a value.
struct SentinelTally {
    /// Nil for a Sentinel that has neither answered nor failed yet.
    private var reports: [Result<SentinelReport, RedisError>?]
    private var newest: SentinelReport?
    private let location: String

    init(_ sentinels: SentinelConfiguration) {
        reports = Array(repeating: nil, count: sentinels.addresses.count)
        location = sentinels.description
    }

    mutating func record(_ report: Result<SentinelReport, RedisError>, from sentinel: Int) {
        reports[sentinel] = report
        // The first answer may come from a Sentinel that has missed a failover.
        guard reports.count(where: { $0 != nil }) >= majority,
            let best = answers.max(by: { $0.epoch < $1.epoch })
        else { return }
        // A majority may go back to a lower epoch, because Sentinels that were set up anew count from zero.
        if best.epoch >= newest?.epoch ?? 0 || answers.count >= majority { newest = best }
    }

    /// The primary, or why none may be used now. While no Sentinel answers, the last known primary stays.
    var primary: Result<RedisAddress, RedisError> {
        guard let newest else { return .failure(silence) }
        // The old primary may still work, and what it accepts from now on can be lost.
        guard !answers.contains(where: { $0.isFailingOver && $0.epoch >= newest.epoch }) else {
            return .failure(
                RedisError(.disconnected, .notSent, "the Sentinels are replacing the primary", server: location))
        }
        return .success(newest.primary)
    }

    /// Any Sentinel may lead the next failover, so the report that asks the most of the commit barrier counts.
    var promotion: PromotionOrder {
        answers.filter { $0.primary == newest?.primary }.map(\.promotion)
            .max { $0.passedOver.count < $1.passedOver.count } ?? newest?.promotion ?? PromotionOrder()
    }

    var hasNamedPrimary: Bool { newest != nil }

    private var majority: Int { reports.count / 2 + 1 }

    private var answers: [SentinelReport] { reports.compactMap { try? $0?.get() } }

    private var silence: RedisError {
        var failures: [RedisError] = []
        for case .failure(let error)? in reports { failures.append(error) }
        if let refusal = failures.first(where: { $0.code == .handshakeRefused }) {
            let advice: String =
                refusal.message.contains("password")
                ? "; that of Sentinels comes from ?sentinel_password= or HOLDFAST_SENTINEL_PASSWORD_FILE" : ""
            return RedisError(.handshakeRefused, .notSent, refusal.message + advice, server: refusal.server)
        }
        let reason: String = failures.first.map { " (\($0.server): \($0.message))" } ?? " yet"
        return RedisError(.unreachable, .notSent, "no Sentinel has named the primary\(reason)", server: location)
    }
}
