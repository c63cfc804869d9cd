import HoldfastResources

/// Narrows what a token reaches. A token without limits reaches everything that its scopes allow. A token with limits
/// reaches only what they name.
public struct TokenLimits: Sendable, Hashable {
    /// What can be named. New kinds may be added; switch with a default.
    public enum Kind: String, Sendable, Hashable, CaseIterable {
        case agent, queue, lock, value, collection, memory
        /// Narrows the jobs of the token's queues. Without it, the token may enqueue every function there.
        case function
    }

    /// The names of each kind. A name that ends with `*` stands for all names that begin like it.
    public var names: [Kind: [String]]
    /// Whether the token reaches only the runs that were started under its name. If it names no agent, it may start
    /// all agents.
    public var ownRuns: Bool
    /// The values that the token is tied to, such as `customer` and `ann`. The runs that it starts get them, and it
    /// reaches only runs that have them all. If it names no agent, it may start all agents.
    public var context: [String: String] = [:]

    public init(_ names: [Kind: [String]] = [:], ownRuns: Bool = false) {
        self.names = names.filter { !$0.value.isEmpty }
        self.ownRuns = ownRuns
    }

    /// The limits of a token that is tied to a context.
    public init(_ names: [Kind: [String]] = [:], ownRuns: Bool = false, context: [String: String]) {
        self.init(names, ownRuns: ownRuns)
        self.context = context
    }

    var isEmpty: Bool { !ownRuns && context.isEmpty && names.values.allSatisfy(\.isEmpty) }

    var allowsAllAgents: Bool { names[.agent, default: []].isEmpty && (isEmpty || ownRuns || !context.isEmpty) }

    /// The context as `NAME=VALUE`, by name. The values are percent-encoded.
    var contextPairs: [String] { context.map { "\($0.key)=\($0.value.pathPart)" }.sorted() }

    func allows(_ kind: Kind, _ name: String) -> Bool {
        guard let patterns = names[kind], !patterns.isEmpty else {
            return isEmpty || kind == .function || kind == .agent && allowsAllAgents
        }
        // By bytes, as the store compares names. Swift takes different spellings of a letter as equal.
        return patterns.contains { pattern in
            pattern.utf8.last == UInt8(ascii: "*")
                ? name.utf8.starts(with: pattern.utf8.dropLast()) : name.utf8.elementsEqual(pattern.utf8)
        }
    }
}

/// The limits in a line of a token file: `agent=clerk lock=shop/* own-runs context=customer=ann`.
extension TokenLimits {
    private static let ownRunsWord: String = "own-runs"
    private static let contextWord: String = "context"

    var words: [String] {
        let named: [String] = Kind.allCases.flatMap { kind in
            (names[kind] ?? []).map { name in
                "\(kind.rawValue)=" + name.pathPart.replacing("%2F", with: "/").replacing("%2A", with: "*")
            }
        }
        return named + (ownRuns ? [Self.ownRunsWord] : []) + contextPairs.map { "\(Self.contextWord)=\($0)" }
    }

    /// - Throws: for a word that it does not know, because a misspelled limit would limit nothing.
    init(words: some Sequence<some StringProtocol>) throws(GatewayError) {
        self.init()
        for word in words {
            let parts: [String] = word.split(separator: "=", maxSplits: 1).map { String($0) }
            if word == Self.ownRunsWord {
                ownRuns = true
            } else if parts.count == 2, let kind = Kind(rawValue: parts[0]), let name = parts[1].percentDecoded {
                names[kind, default: []].append(name)
            } else if parts.count == 2, parts[0] == Self.contextWord {
                try tie(to: parts[1])
            } else {
                let known: String = Kind.allCases.map { "\($0.rawValue)=NAME" }.joined(separator: ", ")
                throw .badToken(
                    "a word after the digest is not a limit; there are \(known), \(Self.contextWord)=NAME=VALUE and "
                        + Self.ownRunsWord)
            }
        }
    }

    private mutating func tie(to pair: String) throws(GatewayError) {
        let parts: [Substring] = pair.split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let value = parts[1].percentDecoded,
            context.updateValue(value, forKey: String(parts[0])) == nil
        else { throw .badToken("write a context as \(Self.contextWord)=NAME=VALUE, and each name once") }
    }
}
