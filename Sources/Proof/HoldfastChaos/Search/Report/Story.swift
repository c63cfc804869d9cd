/// The events of a scene: the requests of the clients, each with the commands that the library sent for it.
package struct Story {
    /// The beginning of a line about the disturbance.
    static let mark: String = "▶ "

    private enum Entry {
        case sentence(String)
        case commands(Wiretap, [Int])
        /// A command with a remark.
        case marked(Wiretap, Int, showsReply: Bool, String)
    }

    private static let longestLine: Int = 110
    private static let mostCommandsOfRequest: Int = 10

    private var entries: [Entry] = []
    /// Up to where the commands of each client are told.
    private var told: [ObjectIdentifier: Int] = [:]
    /// The node whose request is held, and the commands that wait behind that request.
    private var blocked: (tap: Wiretap, node: Int, places: [Int])?
    /// The place of the first command of the last request.
    private(set) var lastCommands: Int = 0

    package static func isMarked(_ line: String) -> Bool { line.drop(while: \.isWhitespace).hasPrefix(mark) }

    mutating func add(_ sentence: String) { entries.append(.sentence(sentence)) }

    /// A request that only repeats the last one is left out.
    mutating func add(_ sentence: String, _ tap: Wiretap, from first: Int) {
        lastCommands = first
        told[ObjectIdentifier(tap)] = first
        if case .sentence(sentence)? = entries.dropLast().last, case .commands? = entries.last { return }
        add(sentence)
        resume(tap)
    }

    /// Tells of the commands that a client has sent since it was last told of.
    mutating func resume(_ tap: Wiretap, upTo end: Int? = nil) {
        let first: Int = told[ObjectIdentifier(tap), default: 0]
        let end: Int = max(first, end ?? tap.count)
        var places: [Int] = Array(first..<end)
        if let blocked, blocked.tap === tap {
            let commands: [Wiretap.Command] = tap.commands
            let waiting: [Int] = places.filter { commands[$0].node == blocked.node && !commands[$0].isSettled }
            places.removeAll(where: waiting.contains)
            self.blocked?.places += waiting
        }
        entries.append(.commands(tap, places))
        told[ObjectIdentifier(tap)] = end
    }

    mutating func hold(_ tap: Wiretap, at place: Int, _ direction: LinkFault.Direction) {
        resume(tap, upTo: place)
        let remark: String = direction == .request ? "is held back" : "its reply is held back"
        entries.append(.marked(tap, place, showsReply: direction == .reply, remark))
        told[ObjectIdentifier(tap)] = max(place + 1, told[ObjectIdentifier(tap), default: 0])
        if direction == .request { blocked = (tap, tap.commands[place].node, []) }
        resume(tap)
    }

    mutating func deliver(_ tap: Wiretap, at place: Int, _ direction: LinkFault.Direction) {
        add(direction == .request ? "A's command arrives" : "A's reply arrives")
        entries.append(.marked(tap, place, showsReply: true, ""))
        entries.append(.commands(tap, blocked.take()?.places ?? []))
    }

    /// - Parameter lock: The long name that the lines call `lock`.
    func lines(lock: String) -> [String] {
        entries.flatMap { entry -> [String] in
            switch entry {
            case .sentence(let sentence): return [sentence.replacing(lock, with: "lock")]
            case .commands(let tap, let places): return Self.lines(places.map { tap.commands[$0] }, tap.format, lock)
            case .marked(let tap, let place, let showsReply, let remark):
                let command: Wiretap.Command = tap.commands[place]
                let text: String = Self.text(command, showsReply ? tap.format : nil, lock)
                return ["  \(Self.mark)\(Self.names([command.node]))  \(text)\(remark.isEmpty ? "" : "  (\(remark))")"]
            }
        }
        // Random values and remaining times differ from one attempt to the next.
        .foldingRounds(by: { $0.replacing(/[0-9a-f]{6}…|[0-9]{2,}/, with: "") }) { "    \($1)" }
    }

    /// Equal commands to several nodes share a line.
    private static func lines(_ commands: [Wiretap.Command], _ format: WireFormat, _ lock: String) -> [String] {
        var rows: [(nodes: [Int], text: String, lost: LinkFault.Direction?)] = []
        for command in commands {
            let text: String = text(command, format, lock)
            if let last = rows.last, last.text == text, last.lost == nil, command.lost == nil {
                if !last.nodes.contains(command.node) { rows[rows.count - 1].nodes.append(command.node) }
            } else {
                rows.append(([command.node], text, command.lost))
            }
        }
        let shown: [String] = rows.enumerated().compactMap { place, row in
            guard let lost = row.lost else {
                return place < mostCommandsOfRequest ? "    \(names(row.nodes))  \(row.text)" : nil
            }
            let subject: String = lost == .request ? "is" : "its reply is"
            return "  \(mark)\(names(row.nodes))  \(row.text)  (\(subject) lost with the connection)"
        }
        return shown + (rows.count > shown.count ? ["    and \(rows.count - shown.count) more commands"] : [])
    }

    /// - Parameter format: Nil leaves the reply out.
    private static func text(_ command: Wiretap.Command, _ format: WireFormat?, _ lock: String) -> String {
        let request: String = shortened([command.text.name] + command.text.arguments, lock, to: longestLine)
        guard let format, let reply = command.reply.map(format.reply), !reply.isEmpty else { return request }
        return "\(request) → \(shortened(reply, lock, to: longestLine / 3))"
    }

    private static func shortened(_ words: [String], _ lock: String, to limit: Int) -> String {
        let shown: [String] = words.map { word in
            // Random values and digests are long, and their beginnings tell them apart.
            let parts: [String] = word.replacing(lock, with: "lock").split(whereSeparator: \.isWhitespace).map {
                String($0.replacing(/([0-9a-f]{6})[0-9a-f-]{14,}/) { "\($0.1)…" })
            }
            let text: String = String(parts.joined(separator: " ").unicodeScalars.map(printable))
            let short: String = text.count > limit / 2 + 8 && words.count > 1 ? text.prefix(limit / 2) + "…" : text
            return parts.count == 1 || words.count == 1 ? short : "\"\(short)\""
        }
        let line: String = shown.joined(separator: " ")
        return line.count > limit ? line.prefix(limit) + "…" : line
    }

    private static func printable(_ scalar: Unicode.Scalar) -> Character {
        scalar.properties.generalCategory == .control ? "·" : Character(scalar)
    }
}

// MARK: - Words

extension Story {
    static func names(_ nodes: [Int]) -> String {
        (nodes.count == 1 ? "node " : "nodes ") + nodes.sorted().map { "\($0 + 1)" }.joined(separator: ",")
    }

    static func action(_ operation: Situation.Operation, as mode: Situation.Mode) -> String {
        switch (operation, mode) {
        case (.acquire, .exclusive): "asks for the lock"
        case (.acquire, .shared): "asks for the lock as a reader"
        case (.acquire, .permit): "asks for a permit"
        case (.wait, _): "waits for the lock"
        case (.release, _): "releases"
        case (.extend, _): "extends its lease"
        case (.write, _): "writes the register"
        }
    }

    /// Empty for a success that says nothing more.
    static func result(of response: Contender.Response, to request: AdapterRequest, isSession: Bool) -> String {
        switch response.result {
        case .failure(let failure):
            if failure.kind == .held { return "is refused" }
            // The last line of an adapter that has crashed names its error.
            let lines: [Substring] = failure.description.split(separator: "\n")
            let told: [Substring] = (lines.prefix(1) + lines.dropFirst().suffix(1)).map { $0.drop { $0 == " " } }
            return "is told: " + told.map { $0.prefix(longestLine) }.joined(separator: " ")
        case .success(let answer):
            guard request.op == .acquire, let ttl = request.ttl else { return "" }
            return "gets it" + (isSession ? "" : " for \(ttl) ms")
                + (answer.token.map { " with the token \($0)" } ?? "")
        }
    }
}
