import HoldfastRuntime

/// A's operation, and what its result means.
extension ScenePlay {
    func operate() async throws {
        began = runtime.now
        if situation.operation == .write { return try await writeLate() }
        if situation.mustGrant, scene.strike == nil, scene.outage?.isAbsence ?? true {
            return try await obtainFreeLock()
        }
        let own: Grant? = grants.first { $0.client === a }
        let request: AdapterRequest = own.map { self.request(situation.operation, for: $0) } ?? acquisition
        let releasedUntil: Instant? = situation.operation == .release ? own.map(beginRelease) : nil
        let rival: Tenures.Tenure? = situation.start == .held ? tenures.all.last : nil
        isOperating = true
        let (response, wasStruck) = try await disturbed(request)
        if let own, let releasedUntil {
            if situation.start == .own, scene.isLossless { released(own, response, lastingUntil: releasedUntil) }
        } else if let own {
            try extended(own, response)
        } else {
            try granted(response, to: a, request, as: situation.mode)
        }
        // The session in which the lock was granted may have ended since. Some libraries end that of a silent rival.
        let endsSession: Bool = wasStruck && scene.strike?.disturbance.endsSession == true
        if !a.isRunning || library.isSession && (endsSession || a.tap.wasDisconnected) {
            for grant in grants where grant.client === a {
                tenures.end(grant.tenure, at: response.asked)
                if a.isRunning { try await release(grant) }
            }
        }
        isOperating = false
        try judge()
        guard wasStruck else { throw Ending.unreached }
        if situation.operation == .wait { try judgeWait(response, behind: rival) }
    }

    private var acquisition: AdapterRequest {
        var request: AdapterRequest = AdapterRequest(acquire: lock, as: situation.mode, for: ttl(of: a))
        guard situation.operation == .wait else { return request }
        request.wait = longestWait.milliseconds
        request.deadline = (longestWait + timing.short * 2).milliseconds
        return request
    }

    private var longestWait: Duration { situation.start == .held ? timing.long : timing.expiry + timing.patience }

    /// Asking all the time also shows a lock that ends before its lease does.
    private func obtainFreeLock() async throws {
        var refusal: Breach = situation.start == .abandoned ? stuck : Breach(.freeLock, "no holder keeps A out")
        if case .absence = scene.outage { refusal = Breach(.minority, "a majority of the nodes is there, and is free") }
        try await obtain(by: a, as: situation.mode, else: refusal)
        learn(from: story.lastCommands)
        if situation.start == .abandoned { expiry = tenures.all.last.map { began.duration(to: $0.asked) } }
    }

    func learn(from first: Int) {
        learned = a.tap.commands[first...].map {
            ScenePlan.Command(node: $0.node, ordinal: $0.ordinal, name: $0.text.name, hasReply: $0.reply != nil)
        }
    }

    /// A library may give the lock up when an extension fails.
    private func extended(_ grant: Grant, _ response: Contender.Response) throws {
        guard case .success(let answer) = response.result else {
            if situation.mode != .exclusive, response.failure?.kind == .invalid {
                throw Ending.unsupported("\(situation.title), which the adapter calls invalid")
            }
            if scene.disturbances == 0, situation.start == .own || situation.start == .accompanied {
                throw Ending.inconclusive("the lease was not extended (\(response.failure?.description ?? ""))")
            }
            return tenures.end(grant.tenure, at: response.asked)
        }
        let until: Instant = try library.end(
            of: answer, ttl: ttl(of: a), asked: response.asked, now: response.answered, needsToken: false)
        tenures.extend(grant.tenure, until: until, at: response.answered)
    }

    /// - Parameter rival: The tenure that the scene releases, as it was granted. Nil if A waits for a lease to end.
    private func judgeWait(_ response: Contender.Response, behind rival: Tenures.Tenure?) throws {
        // A library without a limit for its wait does not answer at all.
        guard scene.isLossless, !a.isRunning || response.failure.map({ $0.kind == .held }) ?? true else { return }
        if rival != nil, valid.contains(where: { $0.client !== a }) { return }
        guard response.failure != nil || rival.map({ response.answered >= $0.until }) == true else { return }
        // A is to blame only if its rivals have released the lock, and the scene has left it half of its time.
        try requireLongLeases()
        if let unblocked, (rival?.asked ?? began).duration(to: unblocked) > longestWait / 2 { throw tooSlow }
        guard response.failure != nil else {
            throw Breach(.missedTurn, "A has waited until the released lease would have ended")
        }
        let event: String = rival != nil ? "the lock was released" : "the lease ended"
        let waited: Int64 = response.asked.duration(to: response.answered).milliseconds
        throw Breach(.missedTurn, "A has waited for \(waited) ms in vain, although \(event) meanwhile")
    }
}
