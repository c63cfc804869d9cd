import NIOCore

/// Reads a piece of PostgreSQL's protocol for a story. A piece that is encrypted or cut off shows nothing.
struct PostgresMessages {
    private var messages: [PostgresMessage] = []

    init(_ bytes: ByteBuffer) {
        var bytes: ByteBuffer = bytes
        while let message = PostgresMessage(from: &bytes) { messages.append(message) }
    }

    /// The SQL of the client's Query and Parse messages.
    var statements: [String] {
        messages.compactMap { message in
            var body: ByteBuffer = message.body
            if message.type == "P" { _ = body.readNullTerminatedString() }
            return message.type == "P" || message.type == "Q" ? body.readNullTerminatedString() : nil
        }
    }

    /// The first column of the server's rows, or else what it says about the commands.
    var results: [String] {
        let rows: [String] = messages.filter { $0.type == "D" }.compactMap { message in
            var body: ByteBuffer = message.body
            guard body.readInteger(as: Int16.self) != nil, let length = body.readInteger(as: Int32.self) else {
                return nil
            }
            return length < 0 ? "null" : body.readString(length: Int(length))
        }
        if !rows.isEmpty { return rows }
        return messages.compactMap { message in
            var body: ByteBuffer = message.body
            return message.type == "E" ? "error" : message.type == "C" ? body.readNullTerminatedString() : nil
        }
    }
}
