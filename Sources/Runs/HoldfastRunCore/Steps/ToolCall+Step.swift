/// A step has no use for the field that a model's server gets back, so the journal keeps these marks there.
extension ToolCall {
    package var isUndoable: Bool {
        get { echo?["undoable"]?.bool == true }
        set { mark("undoable", newValue ? .bool(true) : .none) }
    }

    /// Whether the code gets this step's result without waiting for the steps that it has asked for together with it.
    var isIndependent: Bool {
        get { echo?["independent"]?.bool == true }
        set { mark("independent", newValue ? .bool(true) : .none) }
    }

    /// See ``StepOrder/identity``.
    var identity: String? {
        get { echo?["identity"]?.string }
        set { mark("identity", newValue.map(JSONValue.string)) }
    }

    package var role: StepRole? {
        get { echo?["role"]?.string.flatMap(StepRole.init(rawValue:)) }
        set { mark("role", newValue.map { .string($0.rawValue) }) }
    }

    /// Whether the code has asked for the step while a cancellation unwound it.
    package var isCleanup: Bool {
        get { echo?["cleanup"]?.bool == true }
        set { mark("cleanup", newValue ? .bool(true) : .none) }
    }

    package var answerPlace: AnswerPlace? {
        get {
            guard let parts = echo?["answer"], let answer = parts[0]?.string, let index = parts[1]?.integer,
                let size = parts[2]?.integer
            else { return nil }
            return AnswerPlace(answer: answer, index: Int(index), size: Int(size))
        }
        set {
            mark("answer", newValue.map { [.string($0.answer), .integer(Int64($0.index)), .integer(Int64($0.size))] })
        }
    }

    var author: Author {
        get {
            var author = Author(echo?["author"]?.string ?? "")
            author.predecessors = echo?.texts("follows").map(Author.init) ?? []
            author.cohorts = echo?.texts("cohorts") ?? []
            return author
        }
        set {
            mark("author", newValue == .root ? .none : .string(newValue.path))
            if !newValue.predecessors.isEmpty { mark("follows", .texts(newValue.predecessors.map(\.path))) }
            if !newValue.cohorts.isEmpty { mark("cohorts", .texts(newValue.cohorts)) }
        }
    }

    /// The names of the events of which the step waits for one.
    package var awaitedEvents: [String] {
        get { echo?["receives"].map { $0.array ?? [$0] }?.compactMap(\.string) ?? [] }
        set { mark("receives", newValue.count > 1 ? .texts(newValue) : newValue.first.map(JSONValue.string)) }
    }

    /// Whether the code replies to a request that the step receives. Otherwise the reception is the reply.
    var leavesReplyToCode: Bool {
        get { echo?["replies"]?.bool == true }
        set { mark("replies", newValue ? .bool(true) : .none) }
    }

    /// The name under which the run publishes the step's result.
    var publishedName: String? {
        get { echo?["publishes"]?.string }
        set { mark("publishes", newValue.map(JSONValue.string)) }
    }

    /// Whether the step is also undone if nobody knows its outcome.
    package var isUndoneInDoubt: Bool {
        get { echo?["undoneInDoubt"]?.bool == true }
        set { mark("undoneInDoubt", newValue ? .bool(true) : .none) }
    }

    /// The step that a ``RunRewind`` has set aside, and for which the code now asks again.
    var repeatedPlace: CallPlace? {
        get { echo?["repeats"]?.string.flatMap { CallPlace($0) } }
        set { mark("repeats", newValue.map { .string($0.description) }) }
    }

    /// See ``StepOrder/undoReference``.
    package var undoReference: JSONValue? {
        get { echo?["undo"] }
        set { mark("undo", newValue) }
    }

    /// The request that the step replies to.
    var repliedRequest: String? {
        get { echo?["repliesTo"]?.string }
        set { mark("repliesTo", newValue.map(JSONValue.string)) }
    }

    /// Whether that reply refuses the request's data, which the workflow's code has therefore never seen.
    var refusesData: Bool {
        get { echo?["refusesData"]?.bool == true }
        set { mark("refusesData", newValue ? .bool(true) : .none) }
    }

    /// For a step that has a child undo its own effects: the place of the step that has started the child.
    package var takenBack: CallPlace? {
        get { echo?["takesBack"]?.string.flatMap { CallPlace($0) } }
        set { mark("takesBack", newValue.map { .string($0.description) }) }
    }

    /// For the first step that undoes another one: why the run ends.
    package var undoneFor: RunEnd? {
        get {
            guard let status = echo?["status"]?.string.flatMap(RunStatus.init(rawValue:)) else { return nil }
            var end = RunEnd(status, reason: echo?["reason"]?.string ?? "")
            end.isDecided = echo?["decided"] == true
            end.errorTypes = echo?.texts("errorTypes") ?? []
            return end
        }
        set {
            mark("status", newValue.map { .string($0.status.rawValue) })
            mark("reason", newValue.map { .string($0.reason) })
            mark("decided", newValue?.isDecided == true ? .bool(true) : .none)
            mark("errorTypes", newValue.flatMap { $0.errorTypes.isEmpty ? .none : .texts($0.errorTypes) })
        }
    }

    private mutating func mark(_ name: String, _ value: JSONValue?) {
        var members: [String: JSONValue] = echo?.object ?? [:]
        members[name] = value
        echo = members.isEmpty ? .none : .object(members)
    }
}
