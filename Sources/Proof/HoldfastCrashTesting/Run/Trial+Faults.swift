import HoldfastChaos
import HoldfastProcess
import HoldfastRuntime

extension Trial {
    /// How long a second copy may be silent before the first one goes on. The time decides only how much the second
    /// copy can do meanwhile, and never a verdict.
    private var patience: Duration { file.takeover + (startup ?? .zero) * 2 }

    private var approvals: Int { record.boundaries.count { $0.kind == .approval } }

    /// Starts the next command of the run, twice if the fault says so.
    func begin(_ role: Role) async throws {
        if role == .approve { pass(.approval, title: "a person approves") }
        let isFirst: Bool = !processes.contains(where: \.isProgram)
        switch (role, record.injection?.fault) {
        case (.start, .startTwice): try await launchTwo(role)
        case (.approve, .approveTwice) where approvals == record.injection?.boundary?.number: try await launchTwo(role)
        case (.start, .startAgain) where !isFirst:
            record.isInjected = true
            note(.fault, "the finished run is started again")
            try await launch(role)
        default: try await launch(role)
        }
    }

    func isMeantForFault(_ request: Request) -> Bool {
        guard !record.isInjected, let injection = record.injection, let boundary = injection.boundary else {
            return false
        }
        if injection.fault == .killApproved { return approvals == boundary.number }
        return record.boundaries[request.boundary].name == boundary.name
    }

    func inject(at request: Request) async throws {
        guard let fault = record.injection?.fault else { preconditionFailure("only a fault traps a request") }
        let process: Int = request.exchange.origin.process
        round.fault = fault
        if case .effect = request.subject { round.isInDoubt = true }
        switch fault {
        case .killBefore:
            note(.fault, "killed before this arrives: \(request.title)", process: process)
            await killProgram()
            request.exchange.cut()
        case .killAfter, .killApproved:
            _ = await serve(request)
            note(.fault, "killed before it has the answer", process: process)
            await killProgram()
            request.exchange.cut()
        case .loseAnswer:
            _ = await serve(request)
            note(.fault, "the answer is lost", process: process)
            request.exchange.cut()
        case .unavailable:
            note(.fault, "status 503 for \(request.title)", process: process)
            request.exchange.respond(.error(503, "service unavailable"))
        case .late:
            note(.fault, "the connection breaks, and this lands later: \(request.title)", process: process)
            delay(request)
            request.exchange.cut()
        case .pause, .pauseBefore: try await pause(at: request, isServed: fault == .pause)
        case .slow:
            note(.fault, "this is slow to arrive: \(request.title)", process: process)
            try await waitUntilQuiet(try await launch(.resume))
            note(.fault, "the slow request arrives", process: process)
            deliver(await serve(request), to: request)
        case .cancel:
            let served: Served = await serve(request)
            note(.fault, "the run is cancelled before it has the answer", process: process)
            try await waitUntilQuiet(try await launch(.cancel))
            deliver(served, to: request)
        case .approveTwice, .startTwice, .startAgain: preconditionFailure("\(fault) strikes a command, not a request")
        }
    }

    /// - Parameter isServed: False if the request only arrives when the program wakes up, as if it were sent then.
    private func pause(at request: Request, isServed: Bool) async throws {
        let process: Int = request.exchange.origin.process
        let sleepers: [ChildProcess] = running.map { processes[$0].child }
        for child in sleepers { child.signalTree(.stop) }
        let leaseEnd: Instant = runtime.now.advanced(by: file.takeover)
        let early: Served? = isServed ? await serve(request) : nil
        note(.fault, isServed ? "paused before it has the answer" : "paused before it sends", process: process)
        let before: Int = record.boundaries.count
        let second: Int = try await launch(.resume)
        try await waitUntilQuiet(second)
        // A copy that found the run taken, and left, gets another chance when the first one's lease is over.
        if processes[second].status != nil, record.boundaries.count == before, !round.isWaiting {
            try await runtime.sleep(until: leaseEnd)
            try await waitUntilQuiet(try await launch(.resume))
        }
        note(.fault, isServed ? "wakes up, and gets the answer" : "wakes up, and sends", process: process)
        let served: Served = if let early { early } else { await serve(request) }
        for child in sleepers { child.signalTree(.resume) }
        deliver(served, to: request)
    }

    /// Starts two copies, and holds their first requests back until both have one. Otherwise the faster copy could
    /// finish before the other begins.
    private func launchTwo(_ role: Role) async throws {
        record.isInjected = true
        note(.fault, "'\(role.rawValue)' is given twice at once")
        held = []
        try await launch(role)
        try await launch(role)
        try await wait(for: file.timeout) { held?.isEmpty == false || running.count < 2 }
        try await wait(for: patience) {
            Set((held ?? []).map(\.exchange.origin.process)).count > 1 || running.count < 2
        }
        for request in held.take() ?? [] { deliver(await serve(request), to: request) }
    }

    /// Waits until a process has ended, or has sent nothing for a while: it may wait for the copy that is held up.
    private func waitUntilQuiet(_ index: Int) async throws {
        let limit: Instant = runtime.now.advanced(by: max(file.timeout, patience))
        while processes[index].status == nil {
            let deadline: Instant = min(limit, max(lastRequest, processes[index].started).advanced(by: patience))
            if runtime.now >= deadline { return }
            try await wait(for: runtime.now.duration(to: deadline)) { processes[index].status != nil }
        }
    }
}
