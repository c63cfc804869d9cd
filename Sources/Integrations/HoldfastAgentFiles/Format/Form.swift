/// What may stand in a place of an agent file. The check of a file, its messages and the schema for editors all follow
/// from it.
indirect enum Form: Sendable {
    /// A name, an address or the like.
    case text
    /// A text for a model or for people, which stays exactly as it is written.
    case prose
    case integer(ClosedRange<Int64>)
    case number(ClosedRange<Double>)
    case boolean
    /// A time such as `30s`.
    case span
    case choice([String])
    /// One element need not be written as a list.
    case list(Form)
    /// Members of any name.
    case map(Form)
    case record(Record)
    /// Records that are told apart by the member that only one of them has.
    case kinds([Kind])
    /// A scalar of one form, or a structure of another.
    case either(Form, or: Form)
    /// A form that stands in many places, also within itself. The schema has it once.
    case named(String, @Sendable () -> Form)
    /// Any value.
    case anything

    struct Record: Sendable {
        var fields: [Field]

        init(_ fields: [Field]) { self.fields = fields }
    }

    struct Kind: Sendable {
        /// The member that makes it this kind.
        var mark: String
        var record: Record
    }

    struct Field: Sendable {
        var name: String
        var form: Form
        /// For editors.
        var summary: String
        var isRequired = false

        init(_ name: String, _ form: Form, _ summary: String) {
            (self.name, self.form, self.summary) = (name, form, summary)
        }

        static func required(_ name: String, _ form: Form, _ summary: String) -> Field {
            var field = Field(name, form, summary)
            field.isRequired = true
            return field
        }
    }
}

extension Form {
    /// What is expected, for a message.
    var expectation: String {
        switch self {
        case .text, .prose: "a text"
        case .integer(let range): "a whole number from \(range.lowerBound) to \(range.upperBound)"
        case .number(let range): "a number from \(range.lowerBound) to \(range.upperBound)"
        case .boolean: "true or false"
        case .span: "a time such as 500ms, 30s, 10m, 2h or 7d"
        case .choice(let words): "one of \(words.joined(separator: ", "))"
        case .list(let element): "a list, each \(element.expectation)"
        case .map, .record: "a mapping of names to values"
        case .kinds(let kinds): "a mapping with one of \(kinds.map(\.mark).joined(separator: ", "))"
        case .either(let scalar, let structure): "\(scalar.expectation), or \(structure.expectation)"
        case .named(_, let form): form().expectation
        case .anything: "a value"
        }
    }
}
