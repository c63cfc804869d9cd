import HoldfastAgents

/// A row of a result, as a ``SQLDriver`` delivers it.
public struct SQLRow: Sendable {
    public struct Column: Sendable {
        public let name: String
        /// The OID of the column's type.
        public let type: UInt32
        /// The value in PostgreSQL's text format, or nil for NULL.
        public let text: String?

        public init(name: String, type: UInt32, text: String?) {
            self.name = name
            self.type = type
            self.text = text
        }

        private static let boolean: UInt32 = 16
        /// `bigint`, `smallint`, `integer`, `json`, `real`, `double precision`, `numeric` and `jsonb`.
        private static let writtenAsJSON: Set<UInt32> = [20, 21, 23, 114, 700, 701, 1700, 3802]

        fileprivate var json: JSONValue {
            guard let text else { return .null }
            if type == Self.boolean { return .bool(text == "t") }
            // JSON has no numbers for NaN and Infinity.
            return (Self.writtenAsJSON.contains(type) ? try? JSONValue(text: text) : .none) ?? .string(text)
        }
    }

    public let columns: [Column]

    public init(_ columns: [Column]) { self.columns = columns }

    /// Decodes the only column, or else the columns as the properties that have their names.
    func decoded<Value: Decodable>(as type: Value.Type) throws -> Value {
        if columns.count == 1, let value = try? columns[0].json.decoded(as: type) { return value }
        return try JSONValue.object(Dictionary(columns.map { ($0.name, $0.json) }) { $1 }).decoded(as: type)
    }
}
