import HoldfastAgents
import HoldfastChaos
import HoldfastProcess
import HoldfastRaces
import HoldfastRuntime

/// Lets the two tasks of a race take one step at a time.
extension Trial {
    func drive(_ race: Race) async throws -> Ending {
        while requests <= Self.requestLimit {
            if let wanted = progress.schedule.wanted {
                try await wait(for: file.takeover) { !self[wanted].isSilent }
            }
            // With no step to take, only a task that is still at work can change that.
            let isInTime: Bool = try await wait(for: file.timeout) {
                !ready.isEmpty || lanes.values.allSatisfy { $0.ending != nil }
            }
            guard isInTime else { return .timedOut }
            guard let racer = progress.schedule.choose(from: ready, retrying: ready.filter(isRetrying)) else {
                return Racer.allCases.compactMap { self[$0].ending }.first { $0 != .finished } ?? .finished
            }
            guard try await move(racer, in: race) else { return .timedOut }
        }
        return .endless
    }

    /// Holds a request back until its task has the turn.
    func hold(_ exchange: Exchange, _ subject: Lane.Held.Subject) {
        guard let racer = racer(of: exchange.origin.process), self[racer].state == .running else {
            return exchange.cut()
        }
        self[racer].round.hasRequests = true
        self[racer].held.append(Lane.Held(exchange: exchange, subject: subject))
    }

    /// Answers a request to the model, now or when its task has the turn.
    func think(_ exchange: Exchange, _ served: Served) {
        // The stand-ins see the same whenever the first and the last answer come. Counted data may not.
        guard file.counts.isEmpty, served.reply?.isFinal != false || !served.followsResult else {
            return hold(exchange, .model(served))
        }
        if let racer = racer(of: exchange.origin.process) { self[racer].round.hasRequests = true }
        answer(exchange, served)
    }

    /// Follows the end of a task's command.
    func ended(_ racer: Racer, _ role: Role, _ status: ExitStatus) {
        let isAnswered: Bool? = needsFinalAnswer ? self[racer].hasFinalAnswer : nil
        self[racer].round.add(status, of: role, waitStatus: file.waitStatus, hasFinalAnswer: isAnswered)
        for request in self[racer].held { request.exchange.cut() }
        self[racer].held = []
        self[racer].end()
    }

    func racer(of process: Int?) -> Racer? { processes.first { $0.number == process }?.racer }

    var progress: RaceRecord {
        get {
            guard let race = record.race else { preconditionFailure("only the run of a race has steps") }
            return race
        }
        set { record.race = newValue }
    }

    private subscript(racer: Racer) -> Lane {
        get {
            guard let lane = lanes[racer] else { preconditionFailure("the run of a race has both lanes") }
            return lane
        }
        set { lanes[racer] = newValue }
    }

    private var ready: [Racer] { Racer.allCases.filter { self[$0].isReady } }

    /// Whether a task has failed, or has tried for twice as long as it needs alone.
    private func isRetrying(_ racer: Racer) -> Bool {
        guard let serialPace else { return false }
        return self[racer].hasFailed || progress.schedule.taken.count { $0 == racer } > 2 * serialPace.steps
    }

    /// - Returns: false if a task of a serial order has not come to its next boundary in time.
    private func move(_ racer: Racer, in race: Race) async throws -> Bool {
        let before: Lane.State = self[racer].state
        var isInTime: Bool = try await step(racer, in: race)
        // These two follow at once, because nothing could show a difference if the other task came between.
        let isFirstRead: Bool = before == .due(.start) && file.counts.isEmpty && self[racer].held.first?.step == .read
        if isFirstRead || before == .due(.approve) && self[racer].state == .due(.resume) {
            isInTime = try await step(racer, in: race)
        }
        progress.pace.steps = max(progress.pace.steps, progress.schedule.taken.count { $0 == racer })
        return isInTime
    }

    private func step(_ racer: Racer, in race: Race) async throws -> Bool {
        let span: WritableKeyPath<Pace, Duration>
        if case .due(let role, let isDelayed) = self[racer].state {
            if isDelayed { try await runtime.sleep(for: file.takeover / 2) }
            span = \.command
            let kind: RaceStep.Kind = role == .start ? .start : role == .approve ? .approve : .resume
            progress.steps.append(RaceStep(task: racer, kind: kind))
            self[racer].begin()
            try await launch(role, for: racer)
        } else {
            span = \.request
            let request: Lane.Held = self[racer].held.removeFirst()
            progress.steps.append(RaceStep(task: racer, kind: request.step))
            switch request.subject {
            case .model(let served): answer(request.exchange, served)
            case .service(let call): request.exchange.respond(await serve(call, request.exchange, for: racer))
            }
        }
        guard let serialPace else {
            let began: Instant = runtime.now
            let isInTime: Bool = try await wait(for: file.timeout) { !self[racer].isSilent }
            progress.pace[keyPath: span] = max(progress.pace[keyPath: span], began.duration(to: runtime.now))
            return isInTime
        }
        try await settle(within: race.patience + serialPace[keyPath: span] * (1 + context.jobs))
        if self[racer].isSilent {
            progress.steps.append(RaceStep(task: racer, kind: .waits))
            note(.process, "stays silent, so it may wait for the other task", racer: racer)
        }
        return true
    }

    /// Waits until both tasks are at a boundary or at their end. A silent one may wait for a lock of the other, so the
    /// time is short. It decides only which interleavings are tried, and never the verdict on one.
    private func settle(within patience: Duration) async throws {
        let limit: Instant = runtime.now.advanced(by: max(patience, file.takeover))
        var (span, idleLooks): (Duration, Int) = (patience, 0)
        while try await !wait(for: span, until: { !lanes.values.contains(where: \.isSilent) }), runtime.now < limit {
            // On a busy machine a task may only be slow, and one look may find it between two computations.
            let silent: [TrialProcess] = running.map { processes[$0] }.filter { process in
                process.racer.map { self[$0].isSilent } == true
            }
            idleLooks = silent.contains(where: \.child.isTreeBusy) ? 0 : idleLooks + 1
            if idleLooks == 4 { return }
            span = .milliseconds(50)
        }
    }

    private func answer(_ exchange: Exchange, _ served: Served) {
        let text: String? = served.reply.map { reply in
            reply.calls.first.map { "the model calls \($0.tool) \($0.arguments)" } ?? "the model \(reply.summary)"
        }
        note(.model, text ?? "the model refuses: \(record.refusal ?? "")", process: exchange.origin.process)
        if served.reply?.isFinal == true, let racer = served.racer { self[racer].hasFinalAnswer = true }
        exchange.respond(served.answer)
    }

    private func serve(_ call: ServiceCall, _ exchange: Exchange, for racer: Racer) async -> Answer {
        let process: Int = exchange.origin.process
        do throws(Records.Mistake) {
            guard let name = try progress.records.name(for: call) else {
                return call.route.isEffect
                    ? await apply(call, exchange) : await answerOther(exchange, call, [call.route])
            }
            guard call.route.isEffect else {
                note(.request, "reads \(name): \(progress.records.values[name]?.text ?? "")", process: process)
                return progress.records.read(name, by: racer, call)
            }
            // A service that knows the key repeats its first answer, whatever has happened since.
            if !record.effects.knowsKey(of: call) {
                if let refusal = try progress.records.refusal(of: call, to: name) {
                    note(.request, "\(call.identity): the service refuses", process: process)
                    return refusal
                }
                try progress.records.write(name, by: racer, call)
            }
            return await apply(call.writing(name), exchange)
        } catch {
            record.problem = record.problem ?? error.reason
            return call.refusal(400, "error: \(error.reason)")
        }
    }
}
