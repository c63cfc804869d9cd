/// The code under test: closures, command lines, or the functions of a Python process.
protocol RaceSubject: Sendable {
    var spelling: OptionSpelling { get }

    /// Runs one part to its end. A cancellation stops it.
    func perform(_ part: RacePart) async -> PartResult

    /// The line of code at which a caller waits now; nil if that is unknown.
    func source(of caller: Racer) async -> String?
}

extension RaceSubject {
    func source(of caller: Racer) async -> String? { nil }
}

enum RacePart: String, Sendable, Codable {
    case setup, a, b, observe

    init(_ caller: Racer) { self = caller == .a ? .a : .b }

    var caller: Racer? { Racer(rawValue: rawValue) }
}

struct PartResult: Sendable, Hashable, Codable {
    /// The state that `observe` has returned. Equal states have equal texts. It is nil if `observe` only asserts.
    var value: String?
    var error: String?
}

/// How the user of a subject writes the options that a report recommends.
enum OptionSpelling: Sendable {
    case swift, python, commandLine

    var acceptExpiry: String {
        switch self {
        case .swift: "RaceOptions(acceptsExpiry: true)"
        case .python: "accept_expiry=True"
        case .commandLine: "--accept-expiry"
        }
    }

    func only(_ name: String) -> String {
        switch self {
        case .swift: "RaceOptions(only: \"\(name)\")"
        case .python: "only=\"\(name)\""
        case .commandLine: "--only \(name)"
        }
    }
}
