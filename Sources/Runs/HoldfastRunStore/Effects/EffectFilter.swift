public import HoldfastRuntime

/// Selects recorded effects.
public struct EffectFilter: Sendable, Hashable {
    public var scope: EffectScope
    /// The effects have begun at or after this time.
    public var since: WallTime?
    /// The effects have begun before this time.
    public var until: WallTime?

    public init(_ scope: EffectScope = .everything, since: WallTime? = nil, until: WallTime? = nil) {
        self.scope = scope
        self.since = since
        self.until = until
    }

    func matches(_ effect: RecordedEffect) -> Bool {
        scope.matches(effect) && since.map { effect.time >= $0 } != false
            && until.map { effect.time < $0 } != false
    }

    /// Finds the runs that may have such effects. The index knows the effects of a run up to its last change of status.
    var runFilter: RunFilter {
        var filter = RunFilter()
        filter.furtherTerms = scope.context.map(EffectTerms.term(ofContext:_:)).map { [$0, "effect:\($0)"] }
        // The index has whole milliseconds.
        filter.since = since.map { WallTime(microseconds: $0.microseconds - 1000) }
        let groups: [[String]] = [
            scope.tool.map { [EffectTerms.term(ofTool: $0), EffectTerms.otherTools] },
            scope.agent.map { [EffectTerms.term(ofAgent: $0)] },
        ].compactMap(\.self)
        filter.require(effects: groups.isEmpty ? [[EffectTerms.any]] : groups)
        return filter
    }

    /// Finds the runs whose effects the index may not know yet.
    var runningFilter: RunFilter {
        var filter = RunFilter()
        filter.statuses = [.running]
        return filter
    }
}

/// A part of a list of effects.
public struct EffectPage: Sendable, Hashable {
    /// The runs that have changed last come first, and each run's effects from its last to its first.
    public var effects: [RecordedEffect]
    /// Where the next page begins. Nil on the last page. A page before it may be short, or even empty.
    public var next: String?

    package var json: JSONValue {
        ["effects": .array(effects.map(\.json)), "next": next.map(JSONValue.string) ?? .null]
    }
}

extension RunFilter {
    /// - Parameter groups: A run must have one of the ``EffectTerms`` of each.
    mutating func require(effects groups: [[String]]) { furtherTerms += groups.map { $0.map { "effect:\($0)" } } }
}
