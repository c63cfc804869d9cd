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
    }

    public let columns: [Column]

    public init(_ columns: [Column]) { self.columns = columns }
}
