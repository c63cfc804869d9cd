import HoldfastChaos
import NIOCore

/// Follows the prepared statements and portals of a connection, to tell which SQL a request executes.
struct PostgresStatements: Sendable {
    private struct Execution {
        var sql: String
        var parameters: [String] = []
    }

    /// These concern only their own session. A transaction takes its snapshot at its first query, not at `BEGIN`.
    private static let unnoticed: Set<String> = ["BEGIN", "START", "SET", "SHOW", "DEALLOCATE", "SAVEPOINT", "RELEASE"]
    private static let mostShown: Int = 8

    private(set) var hasLockedSession: Bool = false
    private var prepared: [String: String] = [:]
    private var portals: [String: Execution] = [:]
    private var executed: [Execution] = []

    mutating func read(_ message: PostgresMessage) {
        var body: ByteBuffer = message.body
        func string() -> String { body.readNullTerminatedString() ?? "" }
        switch message.type {
        case "Q": add(Execution(sql: string()))
        case "F": add(Execution(sql: "a function call"))
        case "E": add(portals[string()] ?? Execution(sql: "FETCH"))
        case "P":
            let name: String = string()
            prepared[name] = string()
        case "B":
            let portal: String = string()
            let name: String = string()
            let formats: UInt16 = body.readInteger() ?? 0
            _ = body.readSlice(length: 2 * Int(formats))
            portals[portal] = Execution(sql: prepared[name] ?? "EXECUTE \(name)", parameters: body.readPostgresValues())
        case "C":
            let isStatement: Bool = body.readInteger() == UInt8(ascii: "S")
            if isStatement { prepared[string()] = nil } else { portals[string()] = nil }
        default: break
        }
    }

    /// The statements that were executed since the last call; nil if no other client can notice them.
    mutating func takeCommand() -> WireCommand? {
        let all: [Execution] = exchange(&executed, with: [])
        guard let first = all.first else { return nil }
        let texts: [String] = all.map { execution in
            execution.sql + (execution.parameters.isEmpty ? "" : " [\(execution.parameters.joined(separator: ", "))]")
        }
        let names = all.map { SQLNames($0.sql) }
        if names.contains(where: \.locksSession) { hasLockedSession = true }
        let signature = WireText.signature(ofSQL: first.sql)
        return WireCommand(
            text: texts.joined(separator: "; "), signature: signature, verb: signature, tables: names.flatMap(\.tables),
            targets: names.flatMap(\.targets), isOpaque: names.contains(where: \.isOpaque))
    }

    private mutating func add(_ execution: Execution) {
        let isNoticed: Bool = execution.sql.utf8.split(separator: UInt8(ascii: ";")).contains { statement in
            let text: Substring = Substring(statement).drop(while: \.isWhitespace)
            return !text.isEmpty && !Self.unnoticed.contains(text.prefix(while: \.isLetter).uppercased())
        }
        if isNoticed, executed.count < Self.mostShown { executed.append(execution) }
    }
}

extension ByteBuffer {
    /// Reads the parameters of a Bind or the columns of a DataRow, as far as a story shows them.
    mutating func readPostgresValues() -> [String] {
        let count: UInt16 = readInteger() ?? 0
        return (0..<Swift.min(count, 24)).map { _ in
            guard let length = readInteger(as: Int32.self), length >= 0 else { return "null" }
            return WireText.value(readBytes(length: Int(length)) ?? [])
        }
    }
}
