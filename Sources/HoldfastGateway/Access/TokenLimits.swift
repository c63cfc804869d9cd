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

    public init(_ names: [Kind: [String]] = [:], ownRuns: Bool = false) {
        self.names = names.filter { !$0.value.isEmpty }
        self.ownRuns = ownRuns
    }

    var isEmpty: Bool { !ownRuns && names.values.allSatisfy(\.isEmpty) }

    func allows(_ kind: Kind, _ name: String) -> Bool {
        guard let patterns = names[kind], !patterns.isEmpty else {
            return isEmpty || kind == .function || kind == .agent && ownRuns
        }
        // By bytes, as the store compares names. Swift takes different spellings of a letter as equal.
        return patterns.contains { pattern in
            pattern.utf8.last == UInt8(ascii: "*")
                ? name.utf8.starts(with: pattern.utf8.dropLast()) : name.utf8.elementsEqual(pattern.utf8)
        }
    }
}

/// The limits in a line of a token file: `agent=clerk lock=shop/* own-runs`.
extension TokenLimits {
    private static let ownRunsWord: String = "own-runs"

    var words: [String] {
        let named: [String] = Kind.allCases.flatMap { kind in
            (names[kind] ?? []).map { name in
                "\(kind.rawValue)=" + name.pathPart.replacing("%2F", with: "/").replacing("%2A", with: "*")
            }
        }
        return named + (ownRuns ? [Self.ownRunsWord] : [])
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
            } else {
                let known: String = Kind.allCases.map { "\($0.rawValue)=NAME" }.joined(separator: ", ")
                throw .badToken("a word after the digest is not a limit; there are \(known) and \(Self.ownRunsWord)")
            }
        }
    }
}
