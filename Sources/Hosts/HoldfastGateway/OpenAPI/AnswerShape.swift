import HoldfastAgents
import HoldfastRuntime
import HoldfastValues

/// The members of an object in the API's answers. Both its JSON and its schema follow from them.
struct AnswerShape<Subject>: Sendable {
    struct Member: Sendable {
        let name: String
        let schema: JSONValue
        let json: @Sendable (Subject) -> JSONValue?

        /// - Parameter schema: For a member of which more is known than its type says.
        init<Value: AnswerValue>(
            _ name: String, _ value: @escaping @Sendable (Subject) -> Value?, _ description: String? = nil,
            schema: JSONValue = Value.answerSchema
        ) {
            self.name = name
            self.schema = description.map(schema.described) ?? schema
            json = { value($0)?.answer }
        }
    }

    let schema: JSONValue
    private let members: [Member]

    /// - Parameter optional: The members that are left out if they have no value.
    init(_ title: String, required: [Member], optional: [Member] = []) {
        func schemas(_ members: [Member]) -> [String: JSONValue] {
            Dictionary(uniqueKeysWithValues: members.map { ($0.name, $0.schema) })
        }
        schema = .record(title, schemas(required), optional: schemas(optional))
        members = required + optional
    }

    func json(_ subject: Subject) -> JSONValue { .object(members.reduce(into: [:]) { $0[$1.name] = $1.json(subject) }) }
}

/// The type of a member of an ``AnswerShape``.
protocol AnswerValue: SendableMetatype {
    static var answerSchema: JSONValue { get }
    var answer: JSONValue { get }
}

extension String: AnswerValue {
    static let answerSchema: JSONValue = .anyText
    var answer: JSONValue { .string(self) }
}

extension Int: AnswerValue {
    static let answerSchema: JSONValue = .anyInteger
    var answer: JSONValue { .integer(Int64(self)) }
}

extension Double: AnswerValue {
    static let answerSchema: JSONValue = ["type": "number"]
    var answer: JSONValue { .number(self) }
}

extension Bool: AnswerValue {
    static let answerSchema: JSONValue = .anyFlag
    var answer: JSONValue { .bool(self) }
}

extension WallTime: AnswerValue {
    static let answerSchema: JSONValue = ["type": "string", "format": "date-time"]
    var answer: JSONValue { .string(RQTime.format(self)) }
}

extension [String: String]: AnswerValue {
    static let answerSchema: JSONValue = ["type": "object", "additionalProperties": .anyText]
    var answer: JSONValue { JSONValue(texts: self) }
}

extension JSONValue: AnswerValue {
    static let answerSchema: JSONValue = [:]
    var answer: JSONValue { self }
}
