import HoldfastAgents

/// Everything that was seen in one run.
struct TrialRecord: Sendable {
    /// Nil for a run without faults.
    let injection: Injection?
    var isInjected: Bool = false
    var ending: Ending = .unfinished
    var boundaries: [Boundary] = []
    var effects: EffectLog = EffectLog()
    /// The changes that `count` commands saw, by the name of the effect.
    var counted: [String: Int] = [:]
    var model: StandInModel?
    /// Nil unless the run is one of a race.
    var race: RaceRecord?
    /// The answers of a real model, if the run was recorded.
    var recording: [ScriptedModel.Turn] = []
    /// Whether the program has got the model's last answer.
    var hasFinalAnswer: Bool = false
    /// Why the model refused the latest request; nil if it answered.
    var refusal: String?
    /// Why the run does not show what the program does: a mistake in the file, or a server that did not answer.
    var problem: String?
    /// The first request that only reads and that no route matches.
    var unknownRead: String?
    /// How the last command ended, such as "'resume' ended with exit status 1".
    var lastExit: String = ""
    /// The last lines that this command printed.
    var output: String = ""
    var timeline: [TimelineEvent] = []
    var seconds: Double = 0

    /// How often each effect was asked for, whatever the services did about it.
    var requested: [String: Int] { tally(effects.entries) }

    /// How often each effect has happened.
    var happened: [String: Int] { tally(effects.entries.filter(\.isDone)) }

    private func tally(_ entries: [EffectLog.Entry]) -> [String: Int] {
        entries.reduce(into: counted) { $0[$1.call.identity, default: 0] += 1 }
    }
}
