import HoldfastRuntime

/// How long a job's record stays after the job has ended.
public enum Retention: Sendable, Hashable {
    case forever
    /// Whole seconds (rounded up). Zero deletes the record immediately.
    case span(Duration)

    var seconds: Int64 {
        switch self {
        case .forever: -1
        case .span(let duration): max(0, Duration.nanoseconds(duration.nanoseconds).secondsRoundedUp)
        }
    }

    init?(field: String?) {
        guard let field, let seconds = Int64(field) else { return nil }
        self = seconds < 0 ? .forever : .span(.seconds(seconds))
    }
}
