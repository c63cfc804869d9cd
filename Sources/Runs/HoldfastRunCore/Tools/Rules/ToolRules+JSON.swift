/// Reads rules from the words that agent files, Python and other clients of the bridge share.
extension ToolRules {
    package struct Mistake: Error, Sendable, CustomStringConvertible {
        package let description: String
    }

    /// - Parameters:
    ///   - fields: `effect`, `on_unknown`, `approve`, `approve_within`, `approvers`, `starter_may_approve`, `locks`,
    ///     `reads`, `writes`, `recheck`, `must_read`, `commutative`, `tags`, `turn`, `attempts`, `retry`,
    ///     `key_lifetime`, `on_repeat`, `undo_name`, `undo_commutes`, `counts_rows`, `tool_names`, `agents` and
    ///     `defaults`. Spans are in seconds. A null counts as missing,
    ///     and other fields are ignored.
    ///   - known: The effect if `fields` names none, as an MCP server has listed it.
    ///   - replay: Those of the run whose step has these rules.
    package init(_ fields: JSONValue, effect known: ToolEffect? = nil, replaying replay: ReplayRules = .init())
        throws(Mistake)
    {
        let words: RuleWords = RuleWords(fields: fields, replay: replay)
        self.init(effect: try words.effect(otherwise: known))
        approval = try ApprovalCondition.approval(words["approve"])
        approval.expires = try words.span("approve_within")
        approval.approvers = try words.count("approvers", upTo: 10) ?? 1
        approval.excludesStarter = try words.flag("starter_may_approve") == false
        approval.admitsStarter = try words.flag("starter_may_approve") == true
        names = SharedNames(
            reads: try words.names("reads"), writes: try words.names("writes"), locks: try words.names("locks"),
            recheck: try words.recheck)
        names.turn = try words.span("turn") ?? names.turn
        names.isCommutative = try words.flag("commutative") ?? false
        names.isStrict = words["tags"] == "strict"
        names.usesTags = names.isStrict ? true : try words.flag("tags") ?? false
        if names.usesTags, words["must_read"]?.array != nil {
            names.requiredReaders = try words.texts("must_read")
        } else {
            names.mustRead = try words.flag("must_read") ?? false
        }
        retry = try words.retry
        remoteUndo = try words.texts("undo_name").first
        isRemoteUndoCommutative = try words.flag("undo_commutes") ?? false
        origin.names = try words.texts("tool_names")
        origin.agents = try words.texts("agents")
        origin.defaults = words["defaults"]?.object ?? [:]
        countsRows = try words.flag("counts_rows") ?? false
        keyLifetime = try words.span("key_lifetime") ?? keyLifetime
        onRepeat =
            try words.choice("on_repeat", ["allow": .allow, "ask": .askHuman, "first_result": .firstResult]) ?? .allow
        if words["effect"] == nil, known == nil, !names.reads.isEmpty, names.writes.isEmpty {
            throw Mistake(description: "a call with 'reads' must name its effect; one that only reads is 'pure'")
        }
        if words["retry"] != nil, known == nil, !effect.isRepeatable {
            throw Mistake(description: "'retry' needs an effect that allows another attempt, such as 'idempotent'")
        }
        if let mistake { throw Mistake(description: mistake) }
    }

    /// Adds a look-up, whose body only the front end can make.
    /// - Parameter fields: `lands_within`, `fences` and `timeout`, read like those of the rules.
    package mutating func addLookUp(_ fields: JSONValue, body: @escaping LookUp.Body) throws(Mistake) {
        let words: RuleWords = RuleWords(fields: fields)
        var added: LookUp = LookUp(
            landsWithin: try words.span("lands_within"), fences: try words.flag("fences") ?? false, body)
        added.timeLimit = try words.span("timeout") ?? added.timeLimit
        lookUp = added
        if let mistake { throw Mistake(description: mistake) }
    }
}

private struct RuleWords {
    typealias Mistake = ToolRules.Mistake

    let fields: JSONValue
    var replay = ReplayRules()

    subscript(name: String) -> JSONValue? { fields[name] == .null ? .none : fields[name] }

    func effect(otherwise known: ToolEffect?) throws(Mistake) -> ToolEffect {
        let policy: ToolEffect.UnknownPolicy =
            try choice("on_unknown", ["ask": .askHuman, "fail": .fail, "repeat": .repeat]) ?? .askHuman
        let effects: KeyValuePairs<String, ToolEffect> = [
            "pure": .pure, "idempotent": .idempotent,
            "fenced": .fenced(resources: try texts("locks") + texts("writes")),
            "unprotected": .unprotected(onUnknown: policy), "unprotected-fail": .unprotected(onUnknown: .fail),
            "unprotected-repeat": .unprotected(onUnknown: .repeat),
        ]
        if let effect = try choice("effect", effects) { return effect }
        guard let known else { return .unprotected(onUnknown: policy) }
        if case .unprotected = known { return .unprotected(onUnknown: policy) }
        return known
    }

    var recheck: Recheck? {
        get throws(Mistake) {
            if let isOn = self["recheck"]?.bool { return isOn ? .wholeResult : nil }
            let fields: [String] = try texts("recheck")
            return fields.isEmpty ? nil : .fields(fields)
        }
    }

    var retry: CallRetry? {
        get throws(Mistake) {
            // Earlier releases took a number below 1 for 1.
            let attempts: Int? = try integer("attempts").map { max(1, $0) }
            guard let given = try read("retry", "an object", \.object) else {
                var policy: CallRetry = .steps
                guard let attempts else { return nil }
                policy.attempts = attempts
                return policy
            }
            let known: [String] = ["first_pause", "factor", "longest_pause", "total_time", "pause", "exhausted"]
            if let other = given.keys.sorted().first(where: { !known.contains($0) }) {
                throw Mistake(description: "retry has no '\(other)', but only \(known.joined(separator: ", "))")
            }
            let words: RuleWords = RuleWords(fields: .object(given))
            var policy: CallRetry = .outlastingRestart
            if let pause = try words.span("pause") {
                if let other = known.prefix(3).first(where: { words[$0] != nil }) {
                    throw Mistake(description: "a retry with a fixed 'pause' cannot have '\(other)'")
                }
                policy = .every(pause, within: policy.totalTime ?? .zero)
            }
            policy.whenExhausted =
                try words.choice("exhausted", ["ask": .askHuman, "fail": .fail, "undo": .undo]) ?? .askHuman
            policy.base = try words.span("first_pause") ?? policy.base
            policy.longest = try words.span("longest_pause") ?? max(policy.base, policy.longest)
            policy.factor =
                try words.read("factor", "1 to 100") { $0.double.flatMap { (1...100).contains($0) ? $0 : nil } }
                ?? policy.factor
            policy.totalTime = try words.span("total_time") ?? (attempts == nil ? policy.totalTime : nil)
            policy.attempts = attempts ?? policy.attempts
            return policy
        }
    }

    func names(_ name: String) throws(Mistake) -> [NameTemplate] {
        try texts(name).map { replay.hasPlainStars ? NameTemplate($0).withPlainStars : NameTemplate($0) }
    }

    func choice<Value>(_ name: String, _ choices: KeyValuePairs<String, Value>) throws(Mistake) -> Value? {
        try read(name, "one of \(choices.map(\.key).joined(separator: ", "))") { word in
            choices.first { $0.key == word.string }?.value
        }
    }

    func flag(_ name: String) throws(Mistake) -> Bool? { try read(name, "true or false", \.bool) }

    func integer(_ name: String) throws(Mistake) -> Int? {
        try read(name, "a whole number") { $0.integer.map(Int.init) }
    }

    func count(_ name: String, upTo most: Int64) throws(Mistake) -> Int? {
        try read(name, "1 to \(most)") { $0.integer.flatMap { (1...most).contains($0) ? Int($0) : nil } }
    }

    func span(_ name: String) throws(Mistake) -> Duration? {
        try read(name, "0 to 1000000000 seconds") { $0.double.flatMap { (0...1e9).contains($0) ? .seconds($0) : nil } }
    }

    func texts(_ name: String) throws(Mistake) -> [String] {
        try read(name, "a text or a list of texts") { value in
            let list: [JSONValue] = value.array ?? [value]
            return list.allSatisfy { $0.string != nil } ? list.compactMap(\.string) : nil
        } ?? []
    }

    private func read<Value>(
        _ name: String, _ wanted: @autoclosure () -> String, _ convert: (JSONValue) -> Value?
    ) throws(Mistake) -> Value? {
        guard let given = self[name] else { return nil }
        guard let value = convert(given) else { throw Mistake(description: "\(name) must be \(wanted())") }
        return value
    }
}
