import FoundationEssentials

/// The JSON of a fenced value, with the fields that only newer code knows.
enum StoredJSON: Hashable {
    case null
    case bool(Bool)
    case decimal(Decimal)
    /// A number beyond the range of `Decimal`.
    case double(Double)
    case string(String)
    case array([StoredJSON])
    case object([String: StoredJSON])

    /// An element of a list has changed, and nothing shows which unknown fields are its own.
    struct Ambiguity: Error {}

    /// This new value with the fields that its type has dropped from the stored one.
    /// - Parameter known: The stored value as that type writes it.
    func keepingUnknownFields(of stored: StoredJSON, known: StoredJSON) throws(Ambiguity) -> StoredJSON {
        switch (self, stored, known) {
        case (.object(var fields), .object(let storedFields), .object(let knownFields)):
            for (name, old) in storedFields {
                if let known = knownFields[name] {
                    fields[name] = try fields[name]?.keepingUnknownFields(of: old, known: known)
                } else if fields[name] == nil {
                    fields[name] = old
                }
            }
            return .object(fields)
        case (.array(let elements), .array(let old), .array(let knownElements))
        where !stored.fieldPaths.isSubset(of: known.fieldPaths):
            return .array(try Self.merge(elements, Self.pairs(old, knownElements)))
        default: return self
        }
    }

    private typealias Pair = (stored: StoredJSON, known: StoredJSON)

    /// A set writes its elements in another order than it has read them.
    private static func pairs(_ stored: [StoredJSON], _ known: [StoredJSON]) throws(Ambiguity) -> [Pair] {
        let shared = (stored + known).reduce(known.first?.scalars ?? [:]) { shared, element in
            let own = element.scalars
            return shared.filter { own[$0.key] != nil }
        }
        func key(_ element: StoredJSON) -> StoredJSON { .object(element.scalars.filter { shared[$0.key] != nil }) }
        var left = UnpairedElements(keys: stored.map(key), ids: stored.map(\.id))
        return try known.map { element throws(Ambiguity) in
            let index = left.take(key: key(element), id: element.id) { stored[$0].agrees(with: element) }
            guard let index else { throw Ambiguity() }
            return (stored[index], element)
        }
    }

    private static func merge(_ elements: [StoredJSON], _ pairs: [Pair]) throws(Ambiguity) -> [StoredJSON] {
        var left = UnpairedElements(keys: pairs.map(\.known), ids: pairs.map(\.known.id))
        var hasUnidentified = false
        let merged = try elements.map { element throws(Ambiguity) -> StoredJSON in
            guard let index = left.take(key: element, id: element.id) else {
                hasUnidentified = hasUnidentified || element.id == nil
                return element
            }
            return try element.keepingUnknownFields(of: pairs[index].stored, known: pairs[index].known)
        }
        let losesFields = left.indices.contains {
            !pairs[$0].stored.fieldPaths.isSubset(of: pairs[$0].known.fieldPaths)
        }
        if hasUnidentified, losesFields { throw Ambiguity() }
        return merged
    }

    private var id: StoredJSON? { if case .object(let fields) = self { fields["id"] } else { nil } }

    /// The fields that are neither lists nor objects.
    private var scalars: [String: StoredJSON] {
        guard case .object(let fields) = self else { return [:] }
        return fields.filter {
            switch $0.value {
            case .array, .object: false
            default: true
            }
        }
    }

    /// Whether the fields that both have are equal.
    func agrees(with other: StoredJSON) -> Bool {
        switch (self, other) {
        case (.object(let own), .object(let others)):
            return own.allSatisfy { others[$0.key].map($0.value.agrees) ?? true }
        case (.array(let own), .array(let others)):
            let equal = Set(others)
            return own.count == others.count
                && zip(own, others).allSatisfy {
                    equal.contains($0) || $0.agrees(with: $1) || others.contains(where: $0.agrees)
                }
        default: return self == other
        }
    }

    /// The paths of all fields that have a value, without the indexes of lists.
    private var fieldPaths: Set<[String]> {
        switch self {
        case .array(let elements): return Set(elements.flatMap(\.fieldPaths))
        case .object(let fields):
            var paths = Set<[String]>()
            for (name, value) in fields where value != .null {
                paths.insert([name])
                paths.formUnion(value.fieldPaths.map { [name] + $0 })
            }
            return paths
        default: return []
        }
    }
}

extension StoredJSON: Codable {
    init(_ bytes: [UInt8]) throws { self = try JSONDecoder().decode(Self.self, from: Data(bytes)) }

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if container.decodeNil() {
            self = .null
        } else if let value = try? container.decode(String.self) {
            self = .string(value)
        } else if let value = try? container.decode(Bool.self) {
            self = .bool(value)
        } else if let value = try? container.decode(Decimal.self) {
            self = .decimal(value)
        } else if let value = try? container.decode(Double.self) {
            self = .double(value)
        } else if let value = try? container.decode([StoredJSON].self) {
            self = .array(value)
        } else {
            self = .object(try container.decode([String: StoredJSON].self))
        }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .bool(let value): try container.encode(value)
        case .decimal(let value): try container.encode(value)
        case .double(let value): try container.encode(value)
        case .string(let value): try container.encode(value)
        case .array(let value): try container.encode(value)
        case .object(let value): try container.encode(value)
        }
    }
}
