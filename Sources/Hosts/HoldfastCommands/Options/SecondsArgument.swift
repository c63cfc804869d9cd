import ArgumentParser
import HoldfastRuntime

/// A number of whole seconds on the command line, written like any span: `90`, `90s`, `1m30s`.
struct SecondsArgument: ExpressibleByArgument, Sendable, Hashable {
    let count: Int

    init(_ count: Int) { self.count = count }

    init?(argument: String) {
        guard let span = Duration(written: argument), span.components.attoseconds == 0 else { return nil }
        count = Int(span.components.seconds)
    }

    var defaultValueDescription: String { "\(count)" }
}
