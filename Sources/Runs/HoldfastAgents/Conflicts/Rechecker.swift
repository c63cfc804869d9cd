import HoldfastLocks
import HoldfastRuntime
import Synchronization

/// Repeats reads for a write: to settle the doubt about a version, and to notice writers outside Holdfast.
struct Rechecker: Sendable {
    /// A reading step that the code has asked for in this execution.
    struct Step: Sendable {
        let tool: AnyTool
        let arguments: JSONValue
    }

    /// By ``NameRead/id(for:)``. Steps with one name may be different functions.
    let steps: [String: Step]
    /// See ``CallOrder/readers``.
    let tools: [String: AnyTool]
    /// That of the write.
    let context: ToolContext
    let mask: SecretMask
    let runtime: any Runtime

    /// The new results, by ``NameRead/id(for:)``. It lacks those that cannot be repeated, or meet an outage.
    func sightings(of reads: [(name: LockName, read: NameRead)], under lease: Lease?) async -> [String: Sighting] {
        var sightings: [String: Sighting] = [:]
        var tried: Set<String> = []
        for (name, read) in reads where tried.insert(read.id(for: name.text)).inserted {
            guard let step = step(for: read, of: name.text), !step.tool.isDelegating else { continue }
            sightings[read.id(for: name.text)] = await sighting(of: step, under: lease)
        }
        return sightings
    }

    /// Calls the tools of these reads under ``ReadSet/tagKey`` once more.
    func repeatTagged(_ reads: [NameRead]) async {
        for step in reads.compactMap({ step(for: $0, of: ReadSet.tagKey) }) { _ = await sighting(of: step, under: nil) }
    }

    private func step(for read: NameRead, of name: String) -> Step? {
        guard let repetition = read.repetition else { return nil }
        if let step = steps[read.id(for: name)], step.tool.name == repetition.tool {
            return Step(tool: step.tool, arguments: repetition.arguments ?? step.arguments)
        }
        guard let tool = tools[repetition.tool], let arguments = repetition.arguments else { return nil }
        // Another agent may have another tool of that name.
        let isOwn: Bool = read.origin == .own || read.origin == .thread && read.tool == repetition.tool
        return isOwn || tool.rules.names.mayRead(name) ? Step(tool: tool, arguments: arguments) : nil
    }

    private func sighting(of step: Step, under lease: Lease?) async -> Sighting? {
        let access: CallAccess = CallAccess(rechecking: step.tool.name, under: lease)
        var context: ToolContext = context
        context.access = access
        let raced = await runtime.race(until: runtime.now.advanced(by: step.tool.timeLimit)) {
            [context] () async -> Result<JSONValue, any Error> in
            do { return .success(try await mask.protect(step.tool).call(step.arguments, context: context)) } catch {
                return .failure(error)
            }
        }
        guard !raced.isLate else { return nil }
        return access.findings.withLock { Sighting(raced.value, $0, comparing: step.tool.rules.names.recheck) }
    }
}
