import HoldfastRuntime

/// The requests of a scene's clients, and what their answers mean for the tenures.
extension ScenePlay {
    /// The lease that a client asks for. Many semaphores apply the caller's lease to all holders, so theirs are equal.
    func ttl(of client: Contender) -> Duration {
        scene.outlastsLease && (client === a || situation.mode == .permit) ? timing.short : timing.long
    }

    /// The grants on which their clients rely now, A's first.
    var valid: [Grant] {
        grants.filter { tenures.all[$0.tenure].isValid(at: runtime.now) }.sorted { $0.client.name < $1.client.name }
    }

    /// Those of these clients that can ask for the lock. A library may grant it again to one that has not released it.
    func idle(_ clients: [Contender]) -> [Contender] {
        clients.filter { client in
            client.isRunning && !client.isPaused && !grants.contains { $0.client === client }
                && !(client === a && isOperating)
        }
    }

    func request(_ operation: Situation.Operation, for grant: Grant) -> AdapterRequest {
        if operation == .release { return AdapterRequest(release: lock, lease: grant.lease) }
        var request: AdapterRequest = AdapterRequest(acquire: lock, as: .exclusive, for: ttl(of: grant.client))
        request.lease = grant.lease
        return request
    }

    /// Sends a request that nothing disturbs, and tells of it.
    func ask(_ client: Contender, _ request: AdapterRequest, _ action: String) async throws -> Contender.Response {
        try Task.checkCancellation()
        client.tap.arm()
        let first: Int = client.tap.count
        let response: Contender.Response = await client.ask(request)
        guard client.isRunning else { throw Ending.inconclusive(response.failure?.message ?? "") }
        let result: String = Story.result(of: response, to: request, isSession: library.isSession)
        story.add("\(client.name) \(action)\(result.isEmpty ? "" : ", and \(result)")", client.tap, from: first)
        return response
    }

    /// Asks once for the lock.
    /// - Returns: Whether it was granted.
    @discardableResult
    func attempt(by client: Contender, as mode: Situation.Mode, for lease: Duration? = nil) async throws -> Bool {
        let request: AdapterRequest = AdapterRequest(acquire: lock, as: mode, for: lease ?? ttl(of: client))
        let response: Contender.Response = try await ask(client, request, Story.action(.acquire, as: mode))
        try granted(response, to: client, request, as: mode)
        return response.failure == nil
    }

    /// Asks until the lock is granted. Only a refusal of a request that began after the deadline breaks the rule.
    func obtain(
        by client: Contender, as mode: Situation.Mode, for lease: Duration? = nil, until deadline: Instant? = nil,
        else breach: Breach
    ) async throws {
        let deadline: Instant = deadline ?? runtime.now.advanced(by: timing.expiry + timing.patience)
        var pause: Duration = .milliseconds(10)
        while true {
            let isLast: Bool = runtime.now >= deadline
            if try await attempt(by: client, as: mode, for: lease) { return }
            if isLast { throw breach }
            try await runtime.sleep(until: min(runtime.now.advanced(by: pause), deadline))
            pause = min(pause * 2, .milliseconds(150))
        }
    }

    func granted(
        _ response: Contender.Response, to client: Contender, _ request: AdapterRequest, as mode: Situation.Mode
    ) throws {
        guard case .success(let answer) = response.result else { return }
        let ttl: Duration = .milliseconds(request.ttl ?? 0)
        let until: Instant = try library.end(
            of: answer, ttl: ttl, asked: response.asked, now: response.answered, needsToken: mode == .exclusive)
        let isSecond: Bool = situation.hasLocalRival && grants.contains { $0.client === client }
        let tenure: Tenures.Tenure = Tenures.Tenure(
            client: isSecond ? Self.localRival : client.name, mode: mode, token: answer.token, asked: response.asked,
            from: response.answered,
            until: until)
        let isLong: Bool = timing.isFixed ? !scene.outlastsLease && situation.start != .abandoned : ttl > timing.short
        grants.append(Grant(client: client, tenure: tenures.add(tenure), lease: answer.lease, isLong: isLong))
        lastRelease = nil
        try judge()
    }

    func release(_ grant: Grant) async throws {
        let until: Instant = beginRelease(of: grant)
        let response: Contender.Response = try await ask(
            grant.client, request(.release, for: grant), Story.action(.release, as: .exclusive))
        released(grant, response, lastingUntil: until)
    }

    /// - Returns: The time until which the lease would have lasted.
    func beginRelease(of grant: Grant) -> Instant {
        defer { tenures.end(grant.tenure, at: runtime.now) }
        grants.removeAll { $0.tenure == grant.tenure }
        return library.isSession ? runtime.now.advanced(by: timing.long) : tenures.all[grant.tenure].until
    }

    /// A client that is told of an error knows that the lock may stay taken until its lease ends.
    func released(_ grant: Grant, _ response: Contender.Response, lastingUntil until: Instant) {
        let isDone: Bool = response.failure.map { $0.kind == .lost } ?? true
        lastRelease = isDone && grant.isLong ? (grant.client.name, until) : nil
    }

    func judge() throws {
        if !isOperating, let breach = tenures.breach { throw breach }
    }
}
