/// A field of a job's record.
struct JobField: Hashable {
    let name: String
    let value: String

    init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }

    init(_ field: JobRecordField, _ value: String) { self.init(field.rawValue, value) }
}
