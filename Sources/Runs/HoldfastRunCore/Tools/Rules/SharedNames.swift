/// The shared state that a call reads and writes, by the names of its locks.
///
/// A call that writes a name takes effect only if all that its caller has read about that name is still true. Otherwise
/// the call is not made, and its caller learns of a ``Conflict``. This needs a durable run and lock nodes.
///
///     SharedNames(reads: ["order/{order}"])     // of a pure tool
///     SharedNames(reads: ["order/*"])           // of a list or a search
///     SharedNames(writes: ["order/{order}"])    // of a tool with an effect
public struct SharedNames: Sendable, Hashable {
    /// For a pure call, the names that its result is about. For a call with an effect, further names that must not have
    /// changed since the run read them, and that nobody may write until the call ends.
    public var reads: [NameTemplate]
    /// The names that the call changes. It holds their locks.
    public var writes: [NameTemplate]
    /// Locks that are held during the call. With an effect they count as written, and are checked if the run has read
    /// them.
    public var locks: [NameTemplate]
    /// For a pure call whose data also changes outside Holdfast: how to compare its result when it is repeated before
    /// a write.
    public var recheck: Recheck?
    /// Whether a write of a name that the run has not read is refused.
    public var mustRead: Bool
    /// How long the run keeps the locks after a conflict, so that it can read again and write undisturbed.
    public var turn: Duration
    /// Whether the write is right in any order, as "add 5" is. It takes the lock and changes the version, but is
    /// compared with no read.
    public var isCommutative: Bool = false
    /// Whether the tool finds its names while it runs. A pure call reports a tag for each. A call with an effect gets
    /// the tags of its author, and compares them with its store as it writes. See `ToolContext.report(tag:of:)`.
    public var usesTags: Bool = false
    /// Whether the tool is a transaction under the ``StrictRule``. A write repeats its author's reads itself.
    package var isStrict: Bool = false
    /// For a write with tags: the tools with which its author must have read.
    package var requiredReaders: [String] = []
    package var given: NameArguments = NameArguments()

    public init(
        reads: [NameTemplate] = [], writes: [NameTemplate] = [], locks: [NameTemplate] = [], recheck: Recheck? = nil,
        mustRead: Bool = false, turn: Duration = .seconds(60)
    ) {
        (self.reads, self.writes, self.locks) = (reads, writes, locks)
        (self.recheck, self.mustRead, self.turn) = (recheck, mustRead, turn)
    }

    /// The names of a tool with ``usesTags``.
    public static var tags: SharedNames {
        var names: SharedNames = SharedNames()
        names.usesTags = true
        return names
    }

    package var isEmpty: Bool { !declaresNames && !usesTags }

    package var declaresNames: Bool { !reads.isEmpty || !writes.isEmpty || !locks.isEmpty }

    /// The arguments that the names need.
    package var arguments: [String] { (reads + writes + locks).flatMap(\.arguments) }

    /// Why the stars in these names cannot be followed; nil if they can.
    func mistakeOfStars(isPure: Bool) -> String? {
        guard (writes + reads.map { isPure ? $0.prefix ?? $0 : $0 }).contains(where: \.hasStar) else { return nil }
        return "a star belongs only at the end of a pure call's 'reads', as in 'order/*'. For a rule over a set, read "
            + "and write a name of the set, such as 'orders'"
    }

    /// Whether a call may read this name.
    package func mayRead(_ name: String) -> Bool { reads.contains { $0.mayGive(name) } }

    /// The names with these arguments and this context filled in.
    package func fixing(_ fixed: [String: JSONValue] = [:], context: RunContext = RunContext()) -> SharedNames {
        var names: SharedNames = self
        names.reads = reads.map { $0.fixing(fixed, context) }
        names.writes = writes.map { $0.fixing(fixed, context) }
        names.locks = locks.map { $0.fixing(fixed, context) }
        return names
    }
}

/// The part of a read's result that must be the same when the read is repeated under the lock of a write.
public enum Recheck: Sendable, Hashable {
    case wholeResult
    /// Fields of the result, such as `status` or `customer.limit`. If the result lacks one, all of it is compared.
    case fields([String])

    package func digest(of result: JSONValue) -> String {
        var compared: JSONValue = result
        if case .fields(let paths) = self {
            // Frameworks give a model the text of an object.
            let object: JSONValue = result.string.flatMap { try? JSONValue(text: $0) } ?? result
            let values: [JSONValue] = paths.compactMap { path in
                object[path] ?? path.split(separator: ".").reduce(Optional(object)) { $0?[String($1)] }
            }
            if values.count == paths.count { compared = .array(values) }
        }
        return String(RunNames.digest(compared.text).prefix(32))
    }
}
