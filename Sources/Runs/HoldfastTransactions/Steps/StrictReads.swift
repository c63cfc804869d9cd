import HoldfastAgents
import Synchronization

/// Makes the reads of one database, and repeats them. The engine says which reads count, and judges the results.
final class StrictReads: Sendable {
    private static let longestInput: Int = 8192

    private let connections: Connections
    private let readers = Mutex<[String: Reader]>([:])

    init(_ connections: Connections) {
        self.connections = connections
        LocalRepeaters.set(
            { [weak self] in try await self?.repeated($0, explains: $1, step: $2) ?? [:] }, of: ObjectIdentifier(self))
    }

    deinit { LocalRepeaters.set(nil, of: ObjectIdentifier(self)) }

    /// - Returns: false if there is a read with this name already.
    func add(_ reader: Reader, named name: String) -> Bool {
        readers.withLock { $0.updateValue(reader, forKey: name) == nil }
    }

    /// Makes a read for its author, and reports it as a tag.
    func read(_ reader: Reader, named name: String, _ input: JSONValue, step: ToolContext) async throws -> JSONValue {
        guard input.bytes.count <= Self.longestInput, SecretMask(context: step.values).masked(input) == input else {
            throw ToolError.notMade(
                "the read \(name) could not be repeated: its input must have at most \(Self.longestInput) bytes, and "
                    + "no secret of the run")
        }
        let database: String
        let outcome: Reader.Outcome
        do {
            (database, outcome) = try await connections.retrying {
                try await connections.transaction(.reading, step: step) { link in
                    (try await link.ask("identity()").string ?? "", try await reader.call(link, input))
                }
            }
        } catch let error where !Task.isCancelled && (error as? ToolError)?.cause != .outage {
            // The setup has failed, or a right is missing. That says nothing about the data, and waiting does not help.
            throw ToolError.permanent("\(error)")
        }
        let read = StrictRead(database: database, tool: name, input: input)
        try step.report(tag: read.tag(withResult: reader.digest(outcome)), of: read.name(isBrowsing: reader.isBrowsing))
        do { return try outcome.get() } catch { throw ToolError.rolledBack(after: error) }
    }

    /// Nil if this database does not know the read.
    func digest(of tag: String, in round: inout ReadRound) async throws -> String? {
        guard let (reader, input) = known(tag) else { return nil }
        return reader.digest(try await round.call(reader, input))
    }

    /// Repeats reads on committed data, in a transaction of their own.
    func repeated(
        _ tags: [String: String], explains: Bool, step: ToolContext
    ) async throws -> [String: RepeatedRead] {
        guard tags.values.contains(where: { known($0) != nil }) else { return [:] }
        func own(_ link: Link) async throws -> [String: String] {
            let database: String? = try await link.ask("begin_check()").string
            return tags.filter { StrictRead.database(of: $0.value) == database }
        }
        return try await connections.retrying {
            if explains {
                return try await connections.transaction(.reading, step: step) { link, checker in
                    try await explained(try await own(link), link, checker)
                }
            }
            return try await connections.transaction(.reading, step: step) { link in
                try await outcomes(of: try await own(link), on: link).mapValues {
                    .result(digest: $0.reader.digest($0.outcome))
                }
            }
        }
    }

    private func explained(
        _ tags: [String: String], _ link: Link, _ checker: Link
    ) async throws -> [String: RepeatedRead] {
        // A second transaction has another now(), and with this snapshot it has the same data.
        let snapshot: String = try await link.run("SELECT pg_export_snapshot()") ?? ""
        try await checker.run(SQL(unescaped: "SET TRANSACTION SNAPSHOT '\(snapshot)'"))
        try await connections.setUp(checker)
        try await checker.ask("begin_check()")
        // The locks of these reads must be gone before the other connection repeats them.
        let seconds = try await outcomes(of: tags, on: checker, goesOn: true)
        var results: [String: RepeatedRead] = [:]
        for (name, (reader, first)) in try await outcomes(of: tags, on: link) {
            let digest: String = reader.digest(first)
            if let second = seconds[name]?.outcome, reader.digest(second) != digest {
                results[name] = .unstable(field: reader.differingField(first, second))
            } else {
                results[name] = .result(digest: digest, text: reader.text(first))
            }
        }
        return results
    }

    private func outcomes(
        of tags: [String: String], on link: Link, goesOn: Bool = false
    ) async throws -> [String: (reader: Reader, outcome: Reader.Outcome)] {
        var outcomes: [String: (reader: Reader, outcome: Reader.Outcome)] = [:]
        var round = ReadRound(of: tags.count, on: link, goesOn: goesOn)
        for (name, tag) in tags.sorted(by: { $0.key < $1.key }) {
            guard let (reader, input) = known(tag) else { continue }
            outcomes[name] = (reader, try await round.call(reader, input))
        }
        try await round.end()
        return outcomes
    }

    private func known(_ tag: String) -> (reader: Reader, input: JSONValue)? {
        guard let read = StrictRead(tag: tag), let reader = readers.withLock({ $0[read.tool] }) else { return nil }
        return (reader, read.input)
    }
}
