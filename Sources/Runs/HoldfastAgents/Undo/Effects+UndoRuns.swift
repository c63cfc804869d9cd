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
            var execution = UndoExecution(effects: self, steps: SerialSteps(&driver), by: request.startedBy ?? "")
            return await execution.carryOut(orders, on: &driver)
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
            // The plan has promised that these names are checked.
            tool.rules.names.writes += effect.texts("names").map { "\($0)" }
            let steps = SerialSteps(&driver)
            guard let result = await steps.perform(StepOrder(tool, effect["arguments"] ?? [:]), on: &driver) else {
                return SerialSteps.halted
            }
            let failure: RunEnd? = result.reasonToSkip.map { RunEnd(.failed, reason: $0) }
            return await steps.finish(failure ?? RunEnd(.completed, reason: "completed"), on: &driver)
        }
    }
}

extension StepResult {
    /// Nil if the effect was undone.
    var reasonToSkip: String? {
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
