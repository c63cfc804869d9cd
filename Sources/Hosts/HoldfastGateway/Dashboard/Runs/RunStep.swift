import HoldfastAgents
import HoldfastRuntime

/// A step of a run, as the timeline shows it: for example a model's turn, or a call with all its attempts.
struct RunStep: Sendable {
    struct Text: Sendable, Hashable {
        var name: String
        var text: String
        /// The number of the entry in the journal that has the whole text.
        var entry: Int
    }

    enum Kind: String, Sendable {
        case task = "Task"
        case worker = "Worker"
        case model = "Model"
        case tool = "Tool"
        case person = "Person"
        case wait = "Wait"
        case end = "End"

        /// Whether the step is a part of the conversation, whose text gets several lines.
        var isSpeech: Bool { self == .task || self == .model || self == .person }
    }

    /// The number of its first entry in the journal.
    let entry: Int
    let kind: Kind
    var began: WallTime
    /// Nil while the step goes on.
    var ended: WallTime?
    /// What it is about in a word or two, such as the name of a tool.
    var subject = ""
    var detail = ""
    var tone = Tone.none
    /// What else happened to it: attempts, decisions, waits.
    var notes: [String] = []
    /// Why the call waits now for a lock or for another run's write.
    var blockage: String?
    var notice: CallNotice?
    var texts: [Text] = []
    /// The result of a framework's tool.
    var result: String?
    /// Set if an exception has ended the step.
    var failure: FailureText?
    /// Whether the step is an adapter's own, and has succeeded.
    var isHidden: Bool = false
}
