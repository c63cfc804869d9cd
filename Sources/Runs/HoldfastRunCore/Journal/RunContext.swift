/// Values that a run is started with, such as the id of a customer and their credentials.
///
/// Tools can use them. The model can neither see nor set them. The runs that a run starts inherit them.
public struct RunContext: Sendable, Hashable {
    /// These are recorded in the journal. Runs can be found and erased by them.
    public var values: [String: String]
    /// These are kept beside the journal until the run completes, and are masked in what tools answer.
    public var secrets: [String: String]

    private static let mostValues: Int = 32

    /// - Parameters:
    ///   - values: Names have 1 to 64 of `a-z`, `0-9` and `_`; values have 1 to 200 bytes.
    ///   - secrets: The same, with values of 8 to 8192 bytes.
    public init(_ values: [String: String] = [:], secrets: [String: String] = [:]) {
        self.values = values
        self.secrets = secrets
    }

    /// A value or a secret.
    public subscript(name: String) -> String? { values[name] ?? secrets[name] }

    package var all: [String: String] { values.merging(secrets) { value, _ in value } }

    package static func isName(_ name: String) -> Bool { name.wholeMatch(of: /[a-z][a-z0-9_]{0,63}/) != nil }

    package func check() throws(RunError) {
        guard values.count + secrets.count <= Self.mostValues else {
            throw .invalid("a run's context has at most \(Self.mostValues) values")
        }
        for (name, value) in all {
            guard Self.isName(name) else {
                throw .invalid("\"\(name.prefix(64))\" cannot name a context value: use 1 to 64 of a-z, 0-9 and _")
            }
            guard values[name] == nil || secrets[name] == nil else {
                throw .invalid("\(name) is given as a context value and as a secret")
            }
            let lengths: ClosedRange<Int> = values[name] == nil ? SecretMask.shortest...8192 : 1...200
            guard lengths.contains(value.utf8.count), !value.utf8.contains(where: { $0 < 0x20 }) else {
                throw .invalid(
                    "the \(values[name] == nil ? "secret" : "context value") \(name) must have \(lengths.lowerBound) "
                        + "to \(lengths.upperBound) bytes, and no line break or other control character")
            }
        }
    }
}

/// Printing a request must not show its secrets.
extension RunContext: CustomStringConvertible, CustomReflectable {
    public var description: String {
        (values.map { "\($0.key)=\($0.value)" } + secrets.keys.map { "\($0)=…" }).sorted().joined(separator: ", ")
    }

    public var customMirror: Mirror { Mirror(self, children: ["values": values, "secrets": secrets.keys.sorted()]) }
}

extension RunContext {
    /// The names that an agent needs in the context of its runs.
    public struct Names: Sendable, Hashable {
        public var values: [String]
        public var secrets: [String]

        public init(values: [String] = [], secrets: [String] = []) {
            self.values = values
            self.secrets = secrets
        }

        /// - Throws: ``RunError/invalid(_:)`` if the context lacks one of them.
        public func check(_ context: RunContext) throws(RunError) {
            if let name = secrets.first(where: { context.values[$0] != nil }) {
                throw .invalid("\(name) is a secret of this agent: give it as a secret, so that it is not recorded")
            }
            if let name = values.first(where: { context.values[$0] == nil }) {
                throw .invalid("the agent needs the context value \(name), which the run was not started with")
            }
            if let name = secrets.first(where: { context.secrets[$0] == nil }) {
                throw .invalid("the agent needs the secret \(name), which the run was not started with")
            }
        }
    }
}

extension JSONValue {
    package init(texts: [String: String]) { self = .object(texts.mapValues { .string($0) }) }

    package var texts: [String: String] { (object ?? [:]).compactMapValues(\.string) }
}
