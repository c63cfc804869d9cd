package import HoldfastRuntime

/// The state of a run, computed from the events of its journal. A new run and a resumed run apply the same events.
package protocol RunProjection: Sendable {
    // Generic code would otherwise copy these large values for each look at one of their members.
    @_borrowed var request: RunRequest? { get }
    @_borrowed var calls: CallTable { get }
    /// The messages and events that nothing has read, in words.
    var unread: [String] { get }
    var progress: EmitLedger.Progress { get }
    /// What lists show of the run, and what it has used of its limits.
    var summary: RunSummary { get }
    /// The states of the steps whose undos have ended. Only a workflow has any.
    var undos: [CallPlace: CallState] { get }

    mutating func apply(_ event: RunEvent, at time: WallTime, details: CallDetails?)
    mutating func apply(_ entry: RunEntry)
    /// Call this after the entry with which an attempt begins.
    mutating func noteEffect(_ note: EffectNote, of event: RunEvent, at time: WallTime)
    /// The run that would continue this one now. Only a workflow has one.
    func successor(of run: String, _ order: Successor.Order) -> Successor?
}

extension RunProjection {
    package var undos: [CallPlace: CallState] { [:] }

    package func successor(of run: String, _ order: Successor.Order) -> Successor? { nil }

    package mutating func apply(_ entry: RunEntry) { apply(JournalEvent(entry), at: entry.at) }

    package mutating func apply(_ entry: JournalEvent, at time: WallTime) {
        apply(entry.event, at: time, details: entry.details)
        if let note = entry.effect { noteEffect(note, of: entry.event, at: time) }
    }

    package mutating func apply(_ event: RunEvent, at time: WallTime) { apply(event, at: time, details: nil) }
}
