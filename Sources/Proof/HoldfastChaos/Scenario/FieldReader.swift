import HoldfastRuntime
package import HoldfastYAML

/// Reads the fields of one mapping of a YAML file. Every complaint names line and field; a field that nobody asked for
/// is a complaint too.
package struct FieldReader {
    private let file: String
    private let path: String
    private let mapping: [FileNode.Member]
    private let line: Int
    private var read: Set<String> = []

    /// - Parameter path: Where the mapping stands, such as `faults[2]`; empty for the whole file.
    package init(_ node: FileNode, file: String, path: String) throws(ChaosError) {
        guard case .mapping(let mapping) = node.content else {
            throw Self.complaint(file, node.line, path, "fields are expected here")
        }
        self.file = file
        self.path = path
        self.mapping = mapping
        line = node.line
    }

    private static func complaint(_ file: String, _ line: Int, _ field: String, _ text: String) -> ChaosError {
        ChaosError("\(file):\(line): \(field.isEmpty ? "" : field + ": ")\(text)", isUsage: true)
    }

    private func name(_ field: String) -> String { path.isEmpty ? field : "\(path).\(field)" }

    private func value(_ field: String) -> FileNode? { mapping.first { $0.name == field }?.value }

    /// A complaint about a field.
    package func complaint(_ field: String, _ text: String) -> ChaosError {
        Self.complaint(file, value(field)?.line ?? line, name(field), text)
    }

    package mutating func node(_ field: String) -> FileNode? {
        read.insert(field)
        return value(field)
    }

    package mutating func text(_ field: String) throws(ChaosError) -> String? {
        guard let node = node(field) else { return nil }
        guard let text = node.text else { throw complaint(field, "a text is expected") }
        return text
    }

    package mutating func required(_ field: String) throws(ChaosError) -> String {
        guard let text = try text(field) else { throw complaint(field, "is missing") }
        return text
    }

    package mutating func number(_ field: String, in range: ClosedRange<Int>) throws(ChaosError) -> Int? {
        guard let text = try text(field) else { return nil }
        guard let number = Int(text), range.contains(number) else {
            throw complaint(field, "a number from \(range.lowerBound) to \(range.upperBound) is expected, not \(text)")
        }
        return number
    }

    package mutating func span(_ field: String) throws(ChaosError) -> Duration? {
        guard let text = try text(field) else { return nil }
        return try span(text, of: field)
    }

    func span(_ text: String, of field: String) throws(ChaosError) -> Duration {
        guard let span = Duration(written: text), span <= .seconds(86_400) else {
            throw complaint(field, "a span such as 250ms, 1.5s or 2m is expected, one day at most, not \(text)")
        }
        return span
    }

    /// One of the values of an enumeration.
    mutating func choice<Value: RawRepresentable<String> & CaseIterable>(
        _ field: String, _ type: Value.Type
    ) throws(ChaosError) -> Value? {
        guard let text = try text(field) else { return nil }
        return try choice(text, of: field)
    }

    func choice<Value: RawRepresentable<String> & CaseIterable>(
        _ text: String, of field: String
    ) throws(ChaosError) -> Value {
        if let value = Value(rawValue: text) { return value }
        let known = Value.allCases.map(\.rawValue).joined(separator: ", ")
        throw complaint(field, "one of \(known) is expected, not \(text)")
    }

    /// A list of texts; one alone need not be written as a list.
    package mutating func list(_ field: String) throws(ChaosError) -> [String]? {
        guard let node = node(field) else { return nil }
        if let text = node.text { return [text] }
        guard case .sequence(let sequence) = node.content else { throw complaint(field, "a list is expected") }
        var texts: [String] = []
        for element in sequence {
            guard let text = element.text else { throw complaint(field, "a list of texts is expected") }
            texts.append(text)
        }
        return texts
    }

    mutating func choices<Value: RawRepresentable<String> & CaseIterable>(
        _ field: String, _ type: Value.Type
    ) throws(ChaosError) -> [Value]? {
        guard let texts = try list(field) else { return nil }
        var values: [Value] = []
        for text in texts { values.append(try choice(text, of: field)) }
        return values
    }

    /// The mapping in a field.
    package mutating func fields(_ field: String) throws(ChaosError) -> FieldReader? {
        guard let node = node(field) else { return nil }
        return try FieldReader(node, file: file, path: name(field))
    }

    /// The mappings in a list.
    package mutating func records(_ field: String) throws(ChaosError) -> [FieldReader] {
        guard let node = node(field) else { return [] }
        guard case .sequence(let sequence) = node.content else { throw complaint(field, "a list is expected") }
        var readers: [FieldReader] = []
        for (index, element) in sequence.enumerated() {
            readers.append(try FieldReader(element, file: file, path: "\(name(field))[\(index)]"))
        }
        return readers
    }

    /// - Throws: A complaint about the first field that was not asked for.
    package func finish() throws(ChaosError) {
        guard let unknown = mapping.first(where: { !read.contains($0.name) }) else { return }
        let known = read.sorted().joined(separator: ", ")
        throw Self.complaint(file, unknown.line, name(unknown.name), "there is no such field; known here: \(known)")
    }
}
