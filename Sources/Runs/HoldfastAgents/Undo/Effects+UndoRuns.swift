import Foundation
import HoldfastRedis
import HoldfastRuntime

/// The code of the runs that undo effects for an operator; see ``UndoOrder``.
extension Effects {
    /// Carries out a plan.
    var undoProgram: RunProgram {
        RunProgram { driver, request in
            guard let orders = try? JSONDecoder().decode([UndoOrder].self, from: Data(request.input.utf8)) else {
                return RunEnd(.failed, reason: "the input is no plan: start an undo with 'holdfast effects undo'")
            }
            let steps = await SerialSteps(driver)
            var undone: [String] = []
            var skipped: [JSONValue] = []
            for order in orders {
                var reason: String? = order.skipped
                if reason == nil {
                    guard let result = await steps.perform(step(for: order, by: request.startedBy)) else {
                        return SerialSteps.halted
                    }
                    reason = result.reasonToSkip
                }
                guard let reason else {
                    undone.append(order.effect)
                    continue
                }
                skipped.append(["id": .string(order.effect), "tool": .string(order.tool), "reason": .string(reason)])
            }
            let report: JSONValue = ["undone": .texts(undone), "skipped": .array(skipped)]
            return await steps.finish(RunEnd(.completed, reason: "completed", text: report.text))
        }
    }

    /// Finds what executes a run. A directory that has an agent for any name must not get the undo of an effect.
    func performer(of request: RunRequest, in directory: AgentRuns.Performers) async throws -> RunPerformer? {
        guard request.undoes != nil else { return try await directory(request) }
        let effect: JSONValue = (try? JSONValue(text: request.input)) ?? .null
        let name: String = effect["tool"]?.string ?? ""
        var tool: AnyTool? = runs.undoableTools.first { $0.name == name }.map { AnyTool($0) }
        if tool == nil {
            var original: RunRequest = request
            original.agent = effect["agent"]?.string ?? ""
            if case .agent(let agent)? = try await directory(original) { tool = agent.tools[name] }
        }
        if let undo = tool?.undo { return .program(Self.program(of: undo, named: name, effect)) }
        guard case .program(let program)? = try await directory(request) else { return nil }
        return .program(program)
    }

    private static func program(of undo: ToolUndo, named name: String, _ effect: JSONValue) -> RunProgram {
        RunProgram { driver, _ in
            var tool: AnyTool = undo.tool(effect["result"] ?? .null, name)
            if !tool.rules.names.declaresNames { tool.rules.names.writes = effect.texts("names").map { "\($0)" } }
            let steps = await SerialSteps(driver)
            guard let result = await steps.perform(StepOrder(tool, effect["arguments"] ?? [:])) else {
                return SerialSteps.halted
            }
            let failure: RunEnd? = result.reasonToSkip.map { RunEnd(.failed, reason: $0) }
            return await steps.finish(failure ?? RunEnd(.completed, reason: "completed"))
        }
    }

    /// Starts or resumes the one run that undoes an effect, and waits for it.
    private func step(for order: UndoOrder, by person: String?) -> StepOrder {
        var tool = AnyTool.delegating(
            name: "undo \(order.tool)", description: "", parameters: .verbatim(["type": "object"]),
            effect: .unprotected(onUnknown: .fail)
        ) { _, _ in
            throw ToolWait.run(try await startUndo(order, by: person ?? ""))
        }
        tool.rules.startsRun = true
        return StepOrder(tool, ["effect": .string(order.effect)])
    }

    private func startUndo(_ order: UndoOrder, by: String) async throws -> String {
        let run: String = AgentRuns.run(ofCall: order.effect) ?? ""
        var restored: [String: NameRead] = [:]
        for (name, undo) in order.restoredBy {
            restored[name] = try await effects(of: undo).first { $0.state == .done }?.writtenVersions[name]
        }
        guard let effect = try await effects(of: run).first(where: { $0.id == order.effect }), effect.state == .done,
            let request = effect.undoRequest(restored: restored)
        else { throw ToolError.refused("its run was deleted or has changed since the dry run") }
        do throws(RunError) {
            let known: RunInfo? = try await runs.info(effect.undoRun)
            switch known?.status {
            case nil: try await runs.start(request, id: effect.undoRun, by: by)
            case _ where known?.agent != request.agent: break
            case .failed?, .cancelled?, .stopped?: try await runs.reactivate(effect.undoRun, by: by)
            default: break
            }
        } catch {
            switch error {
            case .otherRequest, .wrongState: break  // The run of another plan has been quicker.
            default: throw error
            }
        }
        guard try await runs.info(effect.undoRun)?.agent == request.agent else {
            throw ToolError.refused("another run has the id of its undo: delete \(effect.undoRun), and undo it again")
        }
        return effect.undoRun
    }
}

extension StepResult {
    /// Nil if the effect was undone.
    fileprivate var reasonToSkip: String? {
        if let conflict {
            return conflict.cause == .changed ? "its data has changed since" : "its data may have changed since"
        }
        switch outcome {
        case .succeeded: return nil
        case .failed(let message): return String(message.prefix { $0 != "\n" })
        case .unknown(let message): return "nobody knows whether it was undone: \(message.prefix { $0 != "\n" })"
        }
    }
}
