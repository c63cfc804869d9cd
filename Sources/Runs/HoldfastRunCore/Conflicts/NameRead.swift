package import HoldfastRuntime
package import HoldfastValues

/// An observation: what an author has learnt about a name, or about all names below a prefix, from one source.
package struct NameRead: Sendable, Hashable {
    package enum Origin: String, Sendable {
        case own
        /// A child run or a branch has made the read.
        case child
        /// An earlier run of the thread has made it.
        case thread
        /// The run has it from the run that has started it.
        case parent

        var isInherited: Bool { self == .thread || self == .parent }
    }

    /// How to repeat the read.
    package struct Repetition: Sendable, Hashable {
        package let tool: String
        /// Nil if they are too large to record.
        package let arguments: JSONValue?
        /// Whether a model must be told the arguments, because the name does not show them.
        var hasFurtherArguments: Bool = false
    }

    /// A name is seldom read at more addresses.
    private static let mostTags: Int = 8
    /// The source of the reads that were merged at the bound.
    static let mergedSource: String = "merged"

    /// Stands for the tool with its arguments. It is empty if any other read of the name replaces this one: for a
    /// model's own write, and for the reads of earlier releases.
    package var source: String = ""
    /// Lost for a prefix, until the read is pinned to one name.
    package var version: NameVersion
    /// The tool that the run's model or code has called for it. Empty if another agent did.
    package var tool: String
    /// Stands for the answer of the model, or the position of a workflow, that asked for the read. Empty for a read of
    /// another run.
    package var answer: String = ""
    package var origin: Origin = .own
    package var isByModel: Bool = false
    /// Whether a framework's code has made the read, so that the conversation's state may keep its result.
    package var isInState: Bool = false
    /// Whether a subagent or a branch has made the read in an earlier run of the thread.
    var isDelegated: Bool = false
    /// Whether a conflict has shown the result to a model, which has not asked for it.
    var isUnasked: Bool = false
    /// When the version was last known to be current.
    package var time: WallTime?
    /// Stands for the result. Nil if it is not known, as after the author's own write.
    var digest: String?
    var isError: Bool = false
    package var repetition: Repetition?
    /// Whether the read is repeated before each write, even if the version is the same.
    package var isRechecked: Bool = false
    package var tags: [EntityTag] = []
    /// Set for a read under ``ReadSet/tagKey``.
    package var reported: ReadTags?
    /// Whether the ``StrictRule`` holds for it.
    package var isStrict: Bool = false
    /// Whether the result shows only one of the stores behind the name, as an invoice's row does not show its payment.
    /// An equal result then excuses no write of the name.
    var isPartial: Bool = false

    /// Set for a list or a search, with the moment before it.
    package var prefix: String?
    package var clock: ReadClock?
    /// Whether this is the read of a prefix as far as it concerns one name, whose version it has.
    var isPinned: Bool = false
    /// Whether the digest of a prefix is from after the author's own write. Others may have written unseen by then.
    var isDigestLate: Bool = false

    /// The branch below the holder that has made the read.
    var branch: Author?
    /// The branch below the holder that has last written on the strength of the read.
    var writer: Author?
    /// The version with which the run has got the read from its parent.
    var parentsVersion: NameVersion?
    /// The answer whose read has replaced this one. The other calls of that answer still rest on this one.
    var replacedIn: String?
    /// Set if another branch has replaced a strict read. The branches beside that one still rest on the old result.
    var replacer: Author?
    /// For each written name, the answers whose calls were refused because of this read.
    var refusals: [String: Set<String>] = [:]

    /// Whether the read is about all names below its prefix.
    package var isOpenEnded: Bool { prefix != nil && !isPinned }

    /// Whether its author had seen the read, and no newer one, when it gave this answer.
    func isSeen(before answer: String) -> Bool { self.answer != answer && (replacedIn ?? answer) == answer }

    /// The read as another run takes it over.
    var detached: NameRead {
        var read: NameRead = self
        read.answer = ""
        read.branch = nil
        read.writer = nil
        read.replacer = nil
        read.reported?.overwritten = [:]
        read.refusals = [:]
        return read
    }

    /// The call by which the author reads again, in words. Empty if it has none.
    var call: String {
        guard let repetition, repetition.tool == tool, repetition.hasFurtherArguments,
            let arguments = repetition.arguments?.text
        else { return tool }
        return "\(tool)(\(arguments))"
    }

    package static func source(of tool: String, _ arguments: JSONValue) -> String {
        String(RunNames.digest("\(tool)\n\(arguments.text)").prefix(16))
    }

    /// Tells this read from the others on which a write of the name rests.
    package func id(for name: String) -> String {
        let key: String = prefix.map(ReadSet.key(ofPrefix:)) ?? name
        return source.isEmpty ? key : "\(source)\n\(key)"
    }

    /// Whether the holder's writes no longer rest on an older read of the same name once it has this one.
    func replaces(_ old: NameRead) -> Bool {
        // An error such as "busy" does not make its reader forget the data.
        if isError, !old.isError, old.refusals.isEmpty { return false }
        if source.isEmpty { return true }
        // Nobody can repeat merged reads, so they count until their author was told to read again.
        if old.source == Self.mergedSource { return !old.refusals.isEmpty }
        if old.source.isEmpty { return origin == .own || old.origin != .own }
        guard source == old.source else { return false }
        // A branch may yet write, which would bring its read up to date.
        if origin == .own || branch == nil && digest != nil && digest == old.digest { return true }
        // A subagent has no reason to pass on what a conflict has told it about the reads of others.
        if isUnasked, old.origin == .thread || branch != old.branch { return false }
        if old.isDelegated, old.origin == .thread { return true }
        // The parent may not see what a child reads. But code that was told to read again may do so through a child.
        guard old.origin == .child else { return !old.refusals.isEmpty && !old.isByModel }
        return !old.refusals.isEmpty || old.isUsedUp || branch != nil && branch == old.branch
    }

    /// Whether the reader has written the name since.
    private var isUsedUp: Bool { digest == nil && repetition != nil }

    /// One read that is current only while this one and a newer one both are.
    func merged(with newer: NameRead) -> NameRead {
        var read: NameRead = NameRead(version: version.intersection(newer.version), tool: newer.tool)
        read.origin = origin == .own || newer.origin == .own ? .own : .child
        read.isByModel = isByModel
        read.time = time
        guard isOpenEnded else { return read }
        read.prefix = prefix
        read.clock = clock
        return read
    }

    /// Replaces the tags of the same resources.
    package mutating func add(_ newer: [EntityTag]) {
        let older: [EntityTag] = tags.filter { tag in !newer.contains { $0.resource == tag.resource } }
        tags = (older + newer).filter { !$0.value.isEmpty }.suffix(Self.mostTags)
    }
}

extension NameRead {
    /// Larger arguments are not recorded again with a read, unless it is always repeated.
    private static let largestArguments: Int = 2048

    package func isConfirmed(by again: Sighting?) -> Bool { digest != nil && again?.digest == digest }

    /// A read whose version is not known yet.
    package init(by tool: String) { self.init(version: .lost, tool: tool) }

    /// Takes note of what the tool has shown for these arguments, so that the read can be repeated.
    package mutating func note(_ sighting: Sighting, of arguments: JSONValue, _ rules: SharedNames) {
        let isKept: Bool = rules.recheck != nil || arguments.bytes.count <= Self.largestArguments
        let further: Set<String> = Set((arguments.object ?? [:]).keys).subtracting(rules.arguments)
        repetition = Repetition(
            tool: tool, arguments: isKept ? .some(arguments) : .none, hasFurtherArguments: !further.isEmpty)
        digest = sighting.digest
        isError = sighting.isError
        isRechecked = rules.recheck != nil
        isPartial = rules.usesTags && rules.declaresNames
    }

    /// The read as a run gets it from its thread or its parent.
    package func inherited(from origin: Origin) -> NameRead {
        var read: NameRead = detached
        if origin == .thread, self.origin != .thread { read.isDelegated = isStrict && self.origin == .child }
        read.origin = origin
        read.replacedIn = nil
        read.parentsVersion = origin == .parent ? version : nil
        read.reported?.parents = [:]
        if origin == .parent { read.tool = "" }
        return read
    }
}
