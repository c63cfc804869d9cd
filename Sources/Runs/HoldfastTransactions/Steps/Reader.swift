import HoldfastAgents

/// The function of a read, and the part of its result that counts.
struct Reader: Sendable {
    /// An error such as "not found" is something that the caller learns, so it counts as a result.
    typealias Outcome = Result<JSONValue, any Error>

    let function: Database.Function
    /// The paths of the fields that count. If there are none, the whole result does.
    let compared: [String]
    let isBrowsing: Bool

    func call(_ link: Link, _ input: JSONValue) async throws -> Outcome {
        let (outcome, findings): (Result<JSONValue, any Error>, Transaction.Findings) = try await link.call {
            try await function($0, input)
        }
        // A read that could not get its locks has seen nothing.
        if let error = findings.errors.first(where: \.isLockTimeout) { throw error }
        return outcome
    }

    func digest(_ outcome: Outcome) -> String { counting(outcome).digest }

    func text(_ outcome: Outcome) -> String {
        switch outcome {
        case .success(let result): result.text
        case .failure(let error): "\(error)"
        }
    }

    /// The path of a field that counts and differs. It is empty if the results have no fields.
    func differingField(_ first: Outcome, _ second: Outcome) -> String {
        guard case (.success(let first), .success(let second)) = (first, second) else { return "" }
        return Self.difference(part(of: first), part(of: second)).joined(separator: ".")
    }

    private func counting(_ outcome: Outcome) -> JSONValue {
        guard case .success(let result) = outcome else { return ["error": .string(text(outcome))] }
        return ["result": part(of: result)]
    }

    /// A result that lacks one of the fields, such as nil for "not found", counts as a whole.
    private func part(of result: JSONValue) -> JSONValue {
        var fields: [String: JSONValue] = [:]
        for path in compared {
            guard let field = Self.field(path.split(separator: ".")[...], of: result) else { return result }
            fields[path] = field
        }
        return fields.isEmpty ? result : .object(fields)
    }

    private static func field(_ path: ArraySlice<Substring>, of value: JSONValue) -> JSONValue? {
        guard let name = path.first else { return value }
        guard let items = value.array else { return value[String(name)].flatMap { field(path.dropFirst(), of: $0) } }
        let fields: [JSONValue] = items.compactMap { field(path, of: $0) }
        return fields.count == items.count ? JSONValue.array(fields) : .none
    }

    private static func difference(_ first: JSONValue, _ second: JSONValue) -> [String] {
        if let first = first.array, let second = second.array {
            return zip(first, second).first { $0 != $1 }.map(difference) ?? []
        }
        guard let fields = first.object, let name = fields.keys.sorted().first(where: { first[$0] != second[$0] })
        else { return [] }
        return [name] + difference(first[name] ?? .null, second[name] ?? .null)
    }
}
