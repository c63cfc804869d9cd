/// The rules of earlier releases that the replay of a run needs. A new run needs none.
///
/// No other code may conclude anything from the `revision` of a run's kind, or from the `format` of its request.
package struct ReplayRules: Sendable, Hashable {
    /// A failure may have had an effect, so a step that is repeated after it must find its old job or task.
    package private(set) var doubtsFailures = false
    /// Any read of a name replaces all others.
    package private(set) var keepsOneRead = false
    /// The whole code is one author of reads and writes.
    package private(set) var hasOneAuthor = false
    /// A star in a name is a character like any other.
    package private(set) var hasPlainStars = false
    /// The steps do not say which of them are requests to a model.
    private(set) var lacksRoles = false
    /// Only `run` makes steps, and not the direct call of a tool or of the client.
    private var hasPlainCalls = false
    /// The rules that a function declares hold neither for a job nor behind a framework's wrapper.
    private var ignoresDeclaredRules = false
    /// The identity of a step has the run's id as it is.
    private var identifiesWithRunID = false
    /// Children and replies are known by their text, and times and random values by their order.
    private var identifiesByText = false

    package init() {}

    /// - Parameter kind: As the journal has it. Nil if it is not known yet.
    package init(kind: RunKind?, request: RunRequest? = nil) {
        doubtsFailures = request.map { $0.format < 3 } ?? false
        guard let kind else { return }
        if kind.revision < 1 {
            (keepsOneRead, hasOneAuthor, hasPlainStars, lacksRoles) = (kind.isCode, true, true, true)
            (hasPlainCalls, ignoresDeclaredRules, identifiesWithRunID) = (true, true, true)
        }
        identifiesByText = kind.revision < 2
    }

    /// The rules that a client of the bridge must keep.
    package var json: JSONValue {
        [
            "has_plain_calls": .bool(hasPlainCalls), "ignores_declared_rules": .bool(ignoresDeclaredRules),
            "identifies_with_run_id": .bool(identifiesWithRunID), "identifies_by_text": .bool(identifiesByText),
        ]
    }
}
