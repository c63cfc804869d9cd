import HoldfastJobs
import HoldfastRuntime

extension RunDriver {
    /// Checks the calls of a new answer. Refuses invalid calls, and asks for a person's permission where a call needs
    /// it. A person gets all questions of an answer at once.
    mutating func plan(_ calls: [ToolCall]) {
        for (index, call) in calls.enumerated() {
            let place = CallPlace(step: state.step, index: index)
            do throws(ToolError) {
                let (tool, arguments) = try agent.tools.resolve(call)
                guard tool.approval.isNeeded(for: arguments) else { continue }
                let question = RunQuestion(
                    reason: .permission, tool: tool.name, arguments: arguments,
                    expires: tool.approval.expires.map { runtime.wallTime.advanced(by: $0) })
                record(.asked(place, question), mark: "\(place)")
            } catch {
                refuse(call, place, error.description)
            }
        }
    }

    /// Makes all calls of the turn that can begin, and returns when they have ended.
    mutating func makeCalls() async throws(RunError) {
        let runner = ToolRunner(runtime: runtime, limits: agent.limits, deadline: deadline, observe: observe)
        let failure: RunError? = await withTaskGroup(of: (Int, ToolOutcome).self) { group in
            // The indexes of the running calls.
            var flying: Set<Int> = []
            do throws(RunError) {
                while true {
                    let beginning = try await choose(flying)
                    // Write the answer, and every attempt, before a call can take effect.
                    if !beginning.isEmpty { try await commit() }
                    if state.cancellation == nil {
                        for call in beginning {
                            flying.insert(call.context.index)
                            group.addTask { (call.context.index, await runner.run(call)) }
                        }
                    }
                    guard !flying.isEmpty, let (index, outcome) = await group.next() else { return nil }
                    flying.remove(index)
                    try await ended(index, outcome)
                    // The end of the last call is written together with the next event, which saves a round trip. The
                    // ends of the others are written at once.
                    if !flying.isEmpty { try await commit() }
                }
            } catch {
                group.cancelAll()
                return error
            }
        }
        if let failure { throw failure }
    }

    /// Records the results that have arrived, so that no later run repeats their calls, and cancels the runs that are
    /// still awaited.
    mutating func abandonWaits(because reason: String) async throws(RunError) {
        for case (let index, .deferred(let wait, _)) in state.calls.enumerated() {
            let place: CallPlace = CallPlace(step: state.step, index: index)
            if let (outcome, spent) = try await store.take(wait, for: state.runID, at: place) {
                record(.ended(place, outcome, spent: spent))
            } else if case .run(let child) = wait {
                _ = try await store.cancel(child, reason: reason, by: "the run \(state.runID)")
            }
        }
    }

    /// The calls that may begin now. Calls that must not run in parallel keep the order of the model.
    private mutating func choose(_ flying: Set<Int>) async throws(RunError) -> [AgentLoop.PlannedCall] {
        guard state.phase == .calling, state.cancellation == nil, !Task.isCancelled else { return [] }
        if let reason = state.fatalDoubt {
            if flying.isEmpty { state.end(.failed, "\(reason)") }
            return []
        }
        guard runtime.now < deadline else {
            if flying.isEmpty { state.end(.stopped, "\(StopReason.timeLimit(agent.limits.time))") }
            return []
        }
        looks.begin(wakes: journal.wakes)
        var chosen: [AgentLoop.PlannedCall] = []
        var isBarred = false
        var isAnyOpen = false
        let step = state.step
        for (index, wanted) in (state.loop.steps.last?.response.calls ?? []).enumerated() {
            // A refused call may have ended the turn.
            guard state.step == step, state.phase == .calling, !state.calls[index].isOver else { continue }
            let place = CallPlace(step: step, index: index)
            // A question also expires while it stands behind another call.
            if expire(place) { continue }
            if isBarred || flying.count + chosen.count >= limit { continue }
            let isDoubted = state.doubts.contains(place)
            let tool: AnyTool
            let arguments: JSONValue
            do throws(ToolError) {
                (tool, arguments) = try agent.tools.resolve(wanted, edited: state.edits[index])
            } catch {
                let warning = isDoubted ? "An earlier try may have taken effect. " : ""
                if !flying.contains(index) { refuse(wanted, place, warning + error.description) }
                continue
            }
            let isConcurrent = tool.effect.isConcurrent
            let mayBegin = isConcurrent || !isAnyOpen
            isAnyOpen = true
            isBarred = !isConcurrent
            guard mayBegin, !flying.contains(index), let attempt = try await attempt(place, tool) else { continue }
            record(.called(place, attempt: attempt))
            var context = ToolContext(runID: state.runID, step: step, index: index, attempt: attempt)
            context.tokens = tokensLeft
            // A person who allows another try of an unprotected call has found that it had no effect.
            context.mayHaveActed = isDoubted && tool.effect.isRepeatable
            chosen.append(AgentLoop.PlannedCall(call: wanted, tool: tool, arguments: arguments, context: context))
        }
        return chosen
    }

    private var limit: Int { max(1, agent.limits.parallelCalls) }

    /// The number of the next attempt. Nil if the call waits or has ended.
    private mutating func attempt(_ place: CallPlace, _ tool: AnyTool) async throws(RunError) -> Int? {
        switch state.calls[place.index] {
        case .ready(let attempt): return attempt
        case .begun(let attempt):
            // The worker of this attempt crashed before it recorded the outcome.
            return crashed(place, tool, attempt)
        case .deferred(.until(let time, _), let attempt): return time <= runtime.wallTime ? attempt + 1 : nil
        case .deferred(let wait, _):
            if looks.isDue(place), let (outcome, spent) = try await store.take(wait, for: state.runID, at: place) {
                record(.ended(place, outcome, spent: spent))
            }
            return nil
        case .asking, .ended: return nil
        }
    }

    /// Ends a call whose question has expired, and returns whether it has.
    private mutating func expire(_ place: CallPlace) -> Bool {
        guard case .asking(let question, _) = state.calls[place.index], let expires = question.expires,
            expires <= runtime.wallTime
        else { return false }
        record(.ended(place, .failed("Nobody allowed the call in time."), spent: TokenUsage()), mark: "\(place)")
        return true
    }

    private mutating func crashed(_ place: CallPlace, _ tool: AnyTool, _ attempt: Int) -> Int? {
        if tool.effect.isRepeatable { return attempt + 1 }
        unknown(place, tool, "the worker ended or lost the run while the call was made")
        return nil
    }

    private mutating func ended(_ index: Int, _ outcome: ToolOutcome) async throws(RunError) {
        let place = CallPlace(step: state.step, index: index)
        switch outcome {
        case .succeeded(let value): record(.ended(place, .succeeded(Self.cut(value)), spent: TokenUsage()))
        case .failed(let message): record(.ended(place, .failed(message), spent: TokenUsage()))
        case .later(let wait, let attempt):
            try await store.follow(wait, for: state.runID, at: place)
            record(.deferred(place, wait, attempt: attempt))
        case .unknown(let message, _):
            // When the worker stops, the call stays recorded as begun. The next worker decides by the tool's effect.
            guard !Task.isCancelled, let call = state.loop.steps.last?.response.calls[index],
                let tool = agent.tools[call.tool]
            else { return }
            unknown(place, tool, message)
        }
    }

    private static func cut(_ value: JSONValue) -> JSONValue {
        let text = value.string ?? value.text
        guard text.utf8.count > RunJournal.largestResult else { return value }
        let kept = String(decoding: text.utf8.prefix(RunJournal.largestResult), as: UTF8.self)
        return .string(kept + "\n[cut: \(text.utf8.count) bytes in all]")
    }

    private mutating func unknown(_ place: CallPlace, _ tool: AnyTool, _ message: String) {
        if tool.effect == .unprotected(onUnknown: .fail) {
            return record(.ended(place, .unknown(message), spent: TokenUsage()))
        }
        let call = state.loop.steps.last?.response.calls[place.index]
        // The person reads what the call was made with, and not what the model had asked for.
        let arguments = call.flatMap { try? agent.tools.resolve($0, edited: state.edits[place.index]).1 } ?? .null
        let question = RunQuestion(
            reason: .unknownOutcome(message), tool: tool.name, arguments: arguments, expires: nil)
        record(.asked(place, question), mark: "\(place)")
    }

    private mutating func refuse(_ call: ToolCall, _ place: CallPlace, _ message: String) {
        record(.ended(place, .failed(message), spent: TokenUsage()))
        observe(
            .toolFailed(
                call, ToolContext(runID: state.runID, step: place.step, index: place.index), message: message))
    }
}
