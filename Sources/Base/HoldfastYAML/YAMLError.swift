/// Why a text cannot be read as YAML.
package struct YAMLError: Error, Sendable {
    /// At least one. Lines are counted from 1.
    package let mistakes: [(line: Int, message: String)]
}

extension YAMLError {
    init(_ line: Int, _ message: String) { mistakes = [(line, message)] }
}
