import HoldfastAgents
import HoldfastWorkflows

extension SQLRow {
    /// Decodes the only column, or else the columns as the properties that have their names.
    func decoded<Value: Decodable>(as type: Value.Type) throws -> Value {
        let row = RowSource(columns: columns)
        guard columns.count == 1 else { return try row.whole() }
        do { return try ColumnSource(columns[0]).restored() } catch let error {
            do { return try row.whole() } catch DecodingError.typeMismatch(_, let at) where at.codingPath.isEmpty {
                throw error
            }
        }
    }
}

/// Finds the column of each property.
private final class RowSource: ValueSource {
    private let columns: [SQLRow.Column]
    private var missing: [String] = []

    init(columns: [SQLRow.Column]) { self.columns = columns }

    /// An optional property without a column gets no error from its decoder, and would look like a NULL.
    func whole<Value: Decodable>() throws -> Value {
        let value: Value = try restored()
        guard let name = missing.first else { return value }
        let names: String = columns.map(\.name).joined(separator: ", ")
        throw DecodingError.dataCorrupted(
            DecodingError.Context(
                codingPath: [],
                debugDescription:
                    "the property \(name) of \(Value.self) has no column among \(names): select it, or "
                    + "write NULL AS \(name)"
            ))
    }

    var isNull: Bool { false }
    var elements: [any ValueSource]? { nil }
    var memberNames: [String]? { columns.map(\.name) }

    func member(_ name: String) -> (any ValueSource)? {
        if let column = columns.last(where: { $0.name == name }) { return ColumnSource(column) }
        let similar = columns.filter { Self.folded($0.name) == Self.folded(name) }
        if let column = similar.last, similar.allSatisfy({ $0.name == column.name }) { return ColumnSource(column) }
        missing.append(name)
        return nil
    }

    func leaf<Value: Decodable>(as type: Value.Type) throws -> Value? {
        guard type == JSONValue.self else { return try JSONValue.object([:]).leaf(as: type) }
        return JSONValue.object(Dictionary(columns.map { ($0.name, ColumnSource($0).json) }) { $1 }) as? Value
    }

    /// PostgreSQL writes names without quotes in lower case, and schemas separate words with underscores.
    private static func folded(_ name: String) -> String { name.lowercased().filter { $0 != "_" } }
}
