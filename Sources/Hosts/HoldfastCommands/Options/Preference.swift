import ArgumentParser

/// The value of an option whose default gives way to what an existing cluster has.
struct Preference<Value: ExpressibleByArgument & Sendable>: ExpressibleByArgument, Sendable {
    private let value: Value
    let isGiven: Bool

    init(default value: Value) {
        self.value = value
        isGiven = false
    }

    init?(argument: String) {
        guard let value = Value(argument: argument) else { return nil }
        self.value = value
        isGiven = true
    }

    /// What the option says if it was given; otherwise `existing`, or the default if there is none.
    func or(_ existing: Value?) -> Value { isGiven ? value : existing ?? value }

    static var allValueStrings: [String] { Value.allValueStrings }
    static var defaultCompletionKind: CompletionKind { Value.defaultCompletionKind }
    var defaultValueDescription: String { value.defaultValueDescription }
}
