/// A place in a job's function or in a step at which a fault can be aimed.
///
/// Each has one place at its end. Python code also has one after each effect, before the next call of the user's code
/// or the next effect of a library. So there is one between a commit and its `on_commit` hook. A place counts once,
/// however often a loop or a recursion comes to it. So do steps whose names differ only in a number or an id.
package struct WorkPlace: Sendable, Hashable {
    package let function: String
    /// The words by which the probes know it: the function's end, or the user's lines that lead to a call.
    package let name: String

    init(function: String, name: String) {
        self.function = function
        self.name = name
    }

    /// After the work, and before its record.
    init(endOf function: String) { self.init(function: function, name: "the end of \(function)") }

    package var isEnd: Bool { self == WorkPlace(endOf: function) }

    /// How many of the user's functions are under way there.
    package var depth: Int { isEnd ? 0 : name.split(separator: " > ").count }
}
