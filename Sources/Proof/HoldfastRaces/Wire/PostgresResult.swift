import HoldfastChaos
import NIOCore

/// Collects what PostgreSQL answers to one request.
struct PostgresResult: Sendable {
    private static let mostShown: Int = 3
    private static let writes: Set<Substring> = ["COPY", "DELETE", "INSERT", "MERGE", "TRUNCATE", "UPDATE"]

    private var rows: [[String]] = []
    private var rowCount: Int = 0
    /// The last command tag, such as `UPDATE 1`.
    private var tag: String = ""
    private var error: String?
    private var errorCode: String?
    private var hasWritten: Bool = false
    /// Whether the server has said that no transaction is open.
    private(set) var isIdle: Bool = false

    mutating func read(_ message: PostgresMessage) {
        var body: ByteBuffer = message.body
        switch message.type {
        case "D":
            rowCount += 1
            if rowCount <= Self.mostShown { rows.append(body.readPostgresValues()) }
        case "C":
            tag = body.readNullTerminatedString() ?? ""
            if Self.writes.contains(tag.prefix { $0 != " " }), !tag.hasSuffix(" 0") { hasWritten = true }
        case "Z": isIdle = body.firstByte == UInt8(ascii: "I")
        case "E":
            while let field = body.readInteger(as: UInt8.self), let text = body.readNullTerminatedString() {
                if field == UInt8(ascii: "C") { errorCode = text }
                if field == UInt8(ascii: "M") { error = "error: \(text)" }
            }
        default: break
        }
    }

    var answer: WireAnswer {
        var answer = summary
        answer.hasWritten = hasWritten
        answer.errorCode = errorCode
        answer.transaction = error != nil || tag == "ROLLBACK" ? .rolledBack : isIdle ? .committed : .open
        return answer
    }

    private var summary: WireAnswer {
        if let error { return WireAnswer(text: error, status: error) }
        if rows.isEmpty { return WireAnswer(text: tag == "SELECT 0" ? "no rows" : tag, status: tag) }
        let shown: String = rows.map { $0.count == 1 ? $0[0] : "(\($0.joined(separator: ", ")))" }
            .joined(separator: ", ")
        // A function tells in its single value whether it has done its work.
        let isSingleValue: Bool = tag == "SELECT 1" && rows[0].count == 1
        return WireAnswer(
            text: shown + (rowCount > rows.count ? ", … (\(rowCount) rows)" : ""), status: isSingleValue ? shown : tag)
    }
}
