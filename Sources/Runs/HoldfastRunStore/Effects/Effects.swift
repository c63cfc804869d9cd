import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Bounds, stops, lists and undoes the effects of all runs. Get it as ``AgentRuns/effects``.
///
///     try await runs.effects.set(.hold, for: EffectScope(agent: "support"))
///     let plan = try await runs.effects.planUndo(of: EffectFilter(EffectScope(agent: "support")))
///     try await runs.effects.undo(plan)
public struct Effects: Sendable {
    package let runs: AgentRuns

    private var store: PartitionedRunStore { runs.store }

    /// Sets the switch of a scope. When this returns, no effect begins against it. After an error it may hold only for
    /// some runs of a Redis Cluster, so repeat the call.
    /// - Throws: ``RunError``
    @discardableResult
    public func set(
        _ setting: EffectSwitch.Setting, for scope: EffectScope, reason: String = "", by: String = ""
    ) async throws(RunError) -> ControlChange {
        if let recorder = ClientCall.recorder {
            return try await record("effects.switch", ["scope": .string("\(scope)")], through: recorder) {
                try await set(setting, for: scope, reason: reason, by: by)
            }
        }
        try scope.check()
        guard reason.utf8.count <= 1000 else { throw .invalid("the reason of a switch has at most 1000 bytes") }
        let new = EffectSwitch(setting, scope, reason: reason, by: by, at: runs.client.runtime.wallTime)
        var wasSet: Bool = false
        let released: [RecordedEffect] = setting == .allow ? try await released(byAllowing: scope) : []
        let controls: EffectControls = try await change(.setSwitch, by: by, scope.facts + ["setting": setting.rawValue])
        {
            wasSet = $0.switches.contains { $0.scope == scope }
            $0.switches = $0.switches.filter { $0.scope != scope } + (setting == .allow ? [] : [new])
        }
        guard setting == .allow else { return try await report(on: scope) }
        let remaining: [EffectSwitch] = controls.switches.filter { $0.scope.covers(scope) || scope.covers($0.scope) }
        let others: [String] = remaining.map { "the switch for \($0.scope) is still set to \($0.setting.rawValue)" }
        return ControlChange(
            warnings: (wasSet ? [] : ["there was no switch for \(scope)"]) + others, released: released)
    }

    /// Tells an operator the consequences of a switch that is set.
    package func report(on scope: EffectScope) async throws(RunError) -> ControlChange {
        ControlChange(inFlight: try await inFlight(in: scope), warnings: try await warnings(about: scope))
    }

    /// Sets a cap. It counts the calls that begin from now on.
    ///
    /// A program may call this at each start. If an operator has set a cap of this name, with the command or through
    /// the gateway, that one stays unless this one is as tight. A warning then says so.
    /// - Throws: ``RunError``
    @discardableResult
    public func set(_ cap: EffectCap, by: String = "") async throws(RunError) -> ControlChange {
        if let recorder = ClientCall.recorder {
            return try await record("effects.cap", ["name": .string(cap.name)], through: recorder) {
                try await set(cap, by: by)
            }
        }
        return try await set(cap, by: by, isOperator: false)
    }

    package func set(_ cap: EffectCap, by: String, isOperator: Bool) async throws(RunError) -> ControlChange {
        try cap.check()
        var previous: EffectCap?
        let controls = try await change(.setCap, by: by, cap.scope.facts + ["cap": cap.name, "bound": cap.bound]) {
            previous = $0.caps.first { $0.name == cap.name }
            if !isOperator, $0.operatorsCaps.contains(cap.name), previous.map(cap.isAsTight) == false { return }
            $0.caps = $0.caps.filter { $0.name != cap.name } + [cap]
            if isOperator { $0.operatorsCaps.insert(cap.name) } else { $0.operatorsCaps.remove(cap.name) }
        }
        if let previous, !controls.caps.contains(cap) {
            let warning =
                "the cap \(cap.name) stays at \(previous.bound), as an operator has set it: to allow \(cap.bound), "
                + "use 'holdfast effects cap'"
            return ControlChange(warnings: [warning], previous: previous)
        }
        return ControlChange(warnings: try await warnings(about: cap.scope), previous: previous == cap ? nil : previous)
    }

    /// Removes a cap. The questions that it has caused stay open.
    /// - Returns: false if there was none.
    /// - Throws: ``RunError``
    @discardableResult
    public func removeCap(_ name: String, by: String = "") async throws(RunError) -> Bool {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("effects.uncap", ["name": .string(name)]) { _ in
                try await removeCap(name, by: by)
            }
        }
        var wasSet: Bool = false
        _ = try await change(.removeCap, by: by, ["cap": name]) {
            wasSet = $0.caps.contains { $0.name == name }
            $0.caps.removeAll { $0.name == name }
            $0.operatorsCaps.remove(name)
        }
        return wasSet
    }

    /// - Throws: ``RunError``
    public func status() async throws(RunError) -> ControlStatus {
        let controls: EffectControls = try await store.first.storedControls()
        let counts: [Int] = try await store.partitions.gather { part throws(RunError) in try await part.heldRuns() }
        return ControlStatus(
            switches: controls.switches, caps: controls.caps, totals: try await totals(of: controls.caps),
            heldRuns: counts.reduce(0, +), held: try await held(),
            warnings: try await gapWarnings() + unmatched().map(\.problem))
    }

    /// See ``ControlStatus/totals``.
    package func totals(of caps: [EffectCap]) async throws(RunError) -> [String: Double] {
        var totals: [String: Double] = [:]
        for cap in caps where cap.each == nil {
            totals[cap.name] = try await CapLedgers(store).total(of: cap, group: "")
        }
        return totals
    }

    /// Where the switches and caps do not hold.
    package func gaps() async throws(RunError) -> [(problem: String, remedy: String)] {
        let controls: EffectControls = try await store.first.storedControls()
        let copies: [EffectControls] = try await store.partitions.gather { part throws(RunError) in
            try await part.storedControls()
        }
        if copies.allSatisfy({ $0.digest == controls.digest }) { return [] }
        return [("some partitions have other switches or caps than the first", "repeat the last change")]
    }

    /// - Returns: the controls after the change.
    private func change(
        _ action: Audit.Action, by: String, _ facts: [String: String], _ edit: (inout EffectControls) -> Void
    ) async throws(RunError) -> EffectControls {
        while true {
            let old: EffectControls = try await store.first.storedControls()
            var new: EffectControls = old
            edit(&new)
            guard max(new.switches.count, new.caps.count) <= EffectControls.most else {
                throw .invalid("there can be \(EffectControls.most) switches and as many caps: remove one first")
            }
            new.revision += 1
            guard try await store.first.replace(old, with: new) else { continue }
            if action == .setSwitch || new.caps != old.caps { Audit.record(action, run: nil, by: by, facts) }
            _ = try await store.partitions.concurrentMap { part throws(RunError) in try await part.followControls() }
            return new
        }
    }

    /// A misspelt name would leave the operator with a switch that stops nothing.
    package func warnings(about scope: EffectScope) async throws(RunError) -> [String] {
        var warnings: [String] = []
        if let tool = scope.tool, let doubt = try await doubt(aboutTool: tool) { warnings.append(doubt) }
        if let agent = scope.agent, try await !knows(agent: agent) {
            warnings.append("no stored run belongs to an agent or a workflow named \(agent)")
        }
        var filter = RunFilter()
        filter.context = scope.context
        if !scope.context.isEmpty, try await !hasRuns(filter) {
            warnings.append("no stored run has the context \(EffectScope(context: scope.context))")
        }
        return warnings + (try await gapWarnings())
    }

    private func gapWarnings() async throws(RunError) -> [String] {
        try await gaps().map { "\($0.problem): \($0.remedy)" }
    }

    package func knows(agent: String) async throws(RunError) -> Bool {
        var filter = RunFilter()
        filter.furtherTerms = [["agent:\(agent)", "effect:\(EffectTerms.term(ofAgent: agent))"]]
        return try await hasRuns(filter)
    }

    func hasRuns(_ filter: RunFilter) async throws(RunError) -> Bool {
        let page: RunPage = try await runs.page(filter, limit: 1)
        return !page.runs.isEmpty || page.next != nil
    }
}

extension AgentRuns {
    public var effects: Effects { Effects(runs: self) }
}

extension EffectScope {
    /// For the audit log, which holds no values of a run.
    fileprivate var facts: [String: String] {
        let names: String? = context.isEmpty ? nil : context.keys.sorted().joined(separator: ",")
        return ["tool": tool, "agent": agent, "context": names].compactMapValues(\.self)
    }
}

extension [String: String] {
    fileprivate static func + (left: Self, right: Self) -> Self { left.merging(right) { $1 } }
}
