package import HoldfastValues

/// The ``SharedNames`` of one call, with its arguments filled in.
package struct CallNames: Sendable {
    /// With more names a script would block a lock node for too long.
    static let most: Int = 256
    static let excess: ToolError = .notMade("a call has at most \(most) names")

    /// The names that a pure call reads.
    package private(set) var reads: Set<LockName> = []
    /// It also reads all names that begin with one of these. Each ends in a slash.
    package private(set) var prefixes: Set<String> = []
    package private(set) var writes: Set<LockName> = []
    /// The names that a call with an effect needs unchanged, and does not write.
    private(set) var needs: Set<LockName> = []
    /// The names whose locks the call holds.
    package private(set) var locked: Set<LockName> = []
    /// The names for which the call rests on reads.
    package private(set) var compared: Set<LockName> = []
    /// Whether the call may only be made after a check. One that has nothing but locks can do without.
    package private(set) var needsCheck: Bool = false

    /// - Throws: A refusal for rules that cannot be followed, and for a name that no lock can have.
    package init(_ rules: ToolRules, _ arguments: JSONValue, _ context: RunContext) throws(ToolError) {
        if let mistake = rules.mistake { throw .notMade(mistake) }
        let values: JSONValue = try rules.names.given.applied(to: arguments)
        func filled(_ templates: [NameTemplate]) throws(ToolError) -> Set<LockName> {
            var names: Set<LockName> = []
            for template in templates {
                for text in try template.filled(with: values, context) {
                    do { names.insert(try LockName(text)) } catch { throw .notMade(error.description) }
                }
            }
            return names
        }
        let declared: SharedNames = rules.names
        if rules.effect == .pure {
            reads = try filled(declared.reads.filter { $0.prefix == nil })
            prefixes = Set(try filled(declared.reads.compactMap(\.prefix)).map(\.text))
            locked = try filled(declared.locks)
        } else {
            writes = try filled(declared.writes + declared.locks)
            needs = try filled(declared.reads).subtracting(writes)
            locked = writes.union(needs)
            compared = declared.isCommutative ? needs : locked
            needsCheck = !locked.isEmpty && (!declared.writes.isEmpty || !declared.reads.isEmpty || declared.mustRead)
        }
        if reads.count + prefixes.count + locked.count > Self.most { throw Self.excess }
    }

    /// The keys of a ``ReadSet`` under which a pure call's result counts.
    package var readKeys: [String] { reads.map(\.text) + prefixes.map(ReadSet.key(ofPrefix:)) }
}
