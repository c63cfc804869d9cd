import HoldfastRuntime
import Synchronization

/// The disturbance of one command of A's operation.
extension ScenePlay {
    /// Sends A's request, and does to it what the scene says.
    /// - Returns: A's answer, and whether the operation has reached the scene's points.
    func disturbed(_ request: AdapterRequest) async throws -> (response: Contender.Response, wasStruck: Bool) {
        var traps: [Scene.Point: Wiretap.Treatment] = [:]
        if let strike = scene.strike { traps[strike.point] = strike.disturbance == .loss ? .reset : .hold }
        if let loss = scene.loss { traps[loss] = .reset }
        let stopsClient: Bool = scene.strike?.disturbance.stopsClient ?? false
        a.tap.arm(traps) { [a] in if stopsClient { a.pause() } }
        if !scene.isLossless { a.needsWarmUp = true }
        let first: Int = a.tap.count
        story.add("A \(Story.action(situation.operation, as: situation.mode))", a.tap, from: first)
        let call: Call = Call(request, grace: scene.isLossless ? .zero : timing.patience * 3)
        let client: Contender = a
        async let answer: Contender.Response = call.send(to: client)
        try await awaitTrap(call)
        let wasStruck: Bool = a.tap.disarm()
        if let held = a.tap.held, let strike = scene.strike {
            story.hold(a.tap, at: held, strike.point.direction)
            try await disturb(strike, held: held, call)
            unblocked = runtime.now
            try await awaitTrap(call, isArmed: false)
        }
        let response: Contender.Response = await answer
        story.resume(a.tap)
        learn(from: first)
        try Task.checkCancellation()
        guard a.isRunning || !scene.isLossless || situation.operation == .wait else {
            throw Ending.inconclusive(response.failure?.message ?? "")
        }
        if scene.strike?.disturbance != .kill { tellResult(of: call) }
        return (response, wasStruck)
    }

    /// A request whose answer another task waits for.
    private final class Call: Sendable {
        let request: AdapterRequest
        /// How long the scene may keep A from answering.
        let grace: Duration
        let response: Mutex<Contender.Response?> = Mutex(nil)
        let isTold: Atomic<Bool> = Atomic(false)

        init(_ request: AdapterRequest, grace: Duration) {
            self.request = request
            self.grace = grace
        }

        var isAnswered: Bool { response.withLock { $0 != nil } }

        func send(to client: Contender) async -> Contender.Response {
            let answer: Contender.Response = await client.ask(request, grace: grace)
            response.withLock { $0 = answer }
            client.tap.changed.signal()
            return answer
        }
    }

    private func tellResult(of call: Call) {
        guard let response = call.response.withLock({ $0 }), !call.isTold.exchange(true, ordering: .relaxed) else {
            return
        }
        let result: String = Story.result(of: response, to: call.request, isSession: library.isSession)
        story.add("A \(result.isEmpty ? "is done" : result)")
    }

    /// Returns when a command is held or A has answered. A rival for which A waits releases the lock meanwhile.
    private func awaitTrap(_ call: Call, isArmed: Bool = true) async throws {
        var release: Instant? = situation == Situation(.wait, .held) ? runtime.now.advanced(by: timing.wait) : nil
        while !isArmed || a.tap.held == nil, !call.isAnswered {
            try Task.checkCancellation()
            if let due = release, runtime.now >= due {
                release = nil
                story.resume(a.tap)
                try await releaseRivals()
                unblocked = runtime.now
            }
            await a.tap.changed.wait(until: release, runtime)
        }
        // A library may answer as soon as a majority has, and send or read the rest later.
        if a.tap.isArmed, setting.nodes.count > 1 {
            try await runtime.sleep(for: .milliseconds(20))
        }
    }

    private func disturb(_ strike: Scene.Strike, held: Int, _ call: Call) async throws {
        switch strike.disturbance {
        case .race: try await race()
        case .release, .handOver:
            if !valid.contains(where: { $0.client !== a }) { try await race() }
            try await releaseRivals()
            if strike.disturbance == .handOver, let next = idle([c]).first {
                try await attempt(by: next, as: situation.rivalMode)
            }
        case .pause: try await outlastLease()
        case .longPause:
            try await outlastLease()
            try await releaseRivals()
        case .delay:
            let end: Instant = runtime.now.advanced(by: timing.short)
            while !call.isAnswered, runtime.now < end, !Task.isCancelled {
                await a.tap.changed.wait(until: end, runtime)
            }
            story.resume(a.tap)
            tellResult(of: call)
            // The end of a session would take the held command with it.
            if library.isSession { break }
            a.pause()
            try await outlastLease()
        case .kill:
            await a.stop()
            try await a.disconnect()
            return story.add("A is killed")
        case .restart:
            try await restart([strike.point.node])
            try await a.disconnect()
        case .loss: preconditionFailure("a loss holds no command")
        }
        try await deliver(held, strike)
        a.resume()
    }

    private func race() async throws {
        let takers: [Contender] = idle(rivals)
        if takers.isEmpty { return try await probe() }
        for rival in takers { try await attempt(by: rival, as: situation.rivalMode) }
    }

    /// A goes on only when the reply is there, so that its timeout does not strike.
    private func deliver(_ held: Int, _ strike: Scene.Strike) async throws {
        if a.tap.commands[held].isSettled, strike.point.direction == .request { return }
        try await a.deliver(to: strike.point.node)
        // The command of a client that waits may block in the server.
        let end: Instant = runtime.now.advanced(by: situation.operation == .wait ? timing.wait : timing.patience)
        while !a.tap.commands[held].isSettled, runtime.now < end, !Task.isCancelled {
            await a.tap.changed.wait(until: end, runtime)
        }
        story.deliver(a.tap, at: held, strike.point.direction)
    }
}
