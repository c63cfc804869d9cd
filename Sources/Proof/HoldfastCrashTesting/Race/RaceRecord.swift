import HoldfastRaces

/// The part of a run's record that only a race has.
struct RaceRecord: Sendable {
    var schedule: Schedule
    var records: Records
    var model: RaceModel?
    var steps: [RaceStep] = []
    var pace: Pace = Pace()
}

/// How the program behaves when no other task is in its way.
struct Pace: Sendable {
    /// The longest time from the start of a command to its first boundary.
    var command: Duration = .zero
    /// The longest time from a boundary to the next one, or to the end of the command.
    var request: Duration = .zero
    /// The most steps of one task.
    var steps: Int = 0

    func merging(_ other: Pace) -> Pace {
        Pace(command: max(command, other.command), request: max(request, other.request), steps: max(steps, other.steps))
    }
}
