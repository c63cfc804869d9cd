import HoldfastRuntime
import HoldfastValues

/// Reads the facts that releases up to 963d7aab have recorded only in sentences. Nothing else may match a message, and
/// these texts must never change.
enum EarlierWording {
    static func details(ofFailure message: String) -> CallDetails {
        var details: CallDetails = CallDetails(
            mayHaveTakenEffect: message.contains("may have taken effect")
                || message.contains("These calls of it have taken effect and must not be made again"),
            isDenied: message == "nobody allowed the step in time" || message.hasPrefix("a person refused the step: "))
        details.wasCancelled = ["the step was cancelled", "the step was cancelled while it ran"].contains(message)
        return details
    }

    /// The activations whose lost calls a question is about. Empty for other questions.
    static func lostActivations(in message: String) -> [WallTime] {
        guard message.hasPrefix("the store has lost a part of this run, or its id was used before") else { return [] }
        return message.matches(of: /a worker that took it at (\S+) had begun/).compactMap {
            RQTime.parse(String($0.output.1))
        }
    }

    /// The steps that a failed undo has left.
    static func notUndone(in reason: String) -> [String] {
        let names: Substring? = reason.matches(of: /\nNot undone: (.*)\. Resume the run to try again\./).last?.output.1
        return names?.split(separator: ", ").map(String.init) ?? []
    }
}
