/// The names of lock nodes for people, as 'holdfast cluster status' shows them: `node-1` is the first of the list.
package enum NodeName {
    package static func of(_ index: Int) -> String { "node-\(index + 1)" }

    package static func index(of name: String) -> Int? {
        guard name.hasPrefix("node-"), let number = Int(name.dropFirst(5)), number > 0 else { return nil }
        return number - 1
    }

    /// A sentence or a command of the lock library, which counts the nodes from 0: `node 2`, `--node 2`.
    package static func told(_ text: String) -> String {
        var words = text.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        for place in words.indices.dropLast().reversed() where words[place].hasSuffix("node") {
            let digits = words[place + 1].prefix { $0.isASCII && $0.isNumber }
            guard let index = Int(digits) else { continue }
            words[place + 1].replaceSubrange(..<digits.endIndex, with: of(index))
            if words[place].hasSuffix("--node") { continue }
            let before = words.remove(at: place).dropLast("node".count)
            words[place] = before + words[place]
        }
        return words.joined(separator: " ")
    }
}

extension LockError {
    /// Nodes get their names, but a lock such as `drain node 2` keeps its own.
    package var sentence: String {
        switch self {
        case .invalid(let sentence): return NodeName.told(sentence)
        case .unavailable(let name, _):
            let end = description.firstRange(of: "\(name): ")?.upperBound ?? description.startIndex
            return description[..<end] + NodeName.told(String(description[end...]))
        case .lost(let name, let token, let reason):
            return LockError.lost(name: name, token: token, reason: NodeName.told(reason)).description
        case .held, .cancelled: return description
        }
    }
}
