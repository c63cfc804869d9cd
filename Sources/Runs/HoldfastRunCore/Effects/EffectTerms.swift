/// The terms by which the index finds the runs that have had effects. They travel in the run's summary, so they cost a
/// worker no command.
package struct EffectTerms: Sendable {
    package static let any: String = "any"
    /// An effect has begun, and has not ended.
    package static let open: String = "open"
    /// The run has had further tools.
    package static let otherTools: String = "tool"
    private static let mostTools: Int = 32

    private var agents: [String] = []
    /// The terms of the context values that only the run's starter has.
    private var context: [String] = []
    /// The term of each tool, by its name.
    private var tools: [String: String] = [:]
    private var hasOtherTools: Bool = false
    private var openCalls: Set<CallPlace> = []

    package init() {}

    /// The name of a step may hold users' data, which the index must not have in clear.
    package static func term(ofTool name: String) -> String { "tool:\(RunNames.digest(name).prefix(8))" }

    package static func term(ofAgent name: String) -> String { "agent:\(name)" }

    package static func term(ofContext name: String, _ value: String) -> String { "context:\(name)=\(value)" }

    package var terms: [String] {
        // An erasure finds a started run by its starter's context, also if that run is gone.
        guard !tools.isEmpty else { return context }
        return [Self.any] + agents.map(Self.term(ofAgent:)) + tools.values + (hasOtherTools ? [Self.otherTools] : [])
            + (openCalls.isEmpty ? [] : [Self.open]) + context
    }

    package mutating func apply(_ event: RunEvent, _ note: EffectNote?) {
        switch event {
        case .created(let request):
            agents = request.agents
            context = request.effectContext.filter { request.context.values[$0.key] == nil }.map(
                Self.term(ofContext:_:))
        case .called(let place, _):
            guard let note else { return }
            openCalls.insert(place)
            agents += note.agents.filter { !agents.contains($0) }
            for name in note.toolNames where tools[name] == nil {
                if tools.count < Self.mostTools { tools[name] = Self.term(ofTool: name) } else { hasOtherTools = true }
            }
        case .ended(let place, _, _): openCalls.remove(place)
        case .finished: openCalls = []
        default: break
        }
    }
}
