import ArgumentParser
import HoldfastRuntime

/// A span of time on the command line: `15` (seconds), `500ms`, `5min`, `1h30m`, `7d`.
struct SpanArgument: ExpressibleByArgument, Sendable, Hashable {
    let duration: Duration

    init(_ duration: Duration) { self.duration = duration }

    init?(argument: String) {
        guard let duration = Duration(written: argument) else { return nil }
        self.duration = duration
    }

    /// So that it can be read again without loss.
    var exact: String {
        "\(duration.components.seconds * 1000 + duration.components.attoseconds / 1_000_000_000_000_000)ms"
    }

    var defaultValueDescription: String { "\(duration.components.seconds)s" }
}
