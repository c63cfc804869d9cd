package import HoldfastRuntime

/// The lock nodes' record of an attempt of a call with an effect. It holds no arguments, only their digest.
package struct CallMark: Sendable, Hashable {
    /// Tells one worker's marks from another's, whatever the store has told them.
    package let writer: String
    /// When the store recorded that this worker took the run. A journal that lost this entry never gets it again.
    let activation: WallTime
    package let place: CallPlace
    package let attempt: Int
    let arguments: String
    let tool: String

    package init(writer: String, activation: WallTime, place: CallPlace, attempt: Int, arguments: String, tool: String)
    {
        self.writer = writer
        self.activation = activation
        self.place = place
        self.attempt = attempt
        self.arguments = arguments
        self.tool = tool
    }

    package static func digest(_ arguments: JSONValue) -> String { String(RunNames.digest(arguments.text).prefix(16)) }

    package var text: String { "\(writer) \(activation.microseconds) \(place) \(attempt) \(arguments) \(tool)" }

    /// Nil if `text` is no mark.
    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: " ", maxSplits: 5, omittingEmptySubsequences: false)
        guard parts.count == 6, let activation = Int64(parts[1]), let place = CallPlace(parts[2]),
            let attempt = Int(parts[3])
        else { return nil }
        self.init(
            writer: String(parts[0]), activation: WallTime(microseconds: activation), place: place, attempt: attempt,
            arguments: String(parts[4]), tool: String(parts[5]))
    }
}
