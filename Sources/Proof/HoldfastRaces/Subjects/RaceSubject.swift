/// The code under test: closures, command lines, or the functions of a Python process.
protocol RaceSubject: Sendable {
    var spelling: OptionSpelling { get }

    /// Runs one part to its end. A cancellation stops it.
    func perform(_ part: RacePart) async -> PartResult

    /// The line of code at which a caller waits now; nil if that is unknown.
    func source(of caller: Racer) async -> String?

    /// Stops a caller at once. Its commands no longer reach a server.
    func crash(_ caller: Racer) async throws

    /// Starts again what has died with a crashed caller.
    func recover() async throws

    /// Lets the outside request that is held now have its effect, and get no reply.
    func loseReply() async

    /// Lets the servers' time catch up with what a repetition has slept, or with the time of a late repetition.
    /// - Returns: Whether it is late now.
    func passTime(isLate: Bool) async throws -> Bool
}

extension RaceSubject {
    func source(of caller: Racer) async -> String? { nil }

    func recover() async throws {}

    func loseReply() async {}

    func passTime(isLate: Bool) async throws -> Bool { isLate }
}

enum RacePart: String, Sendable, Codable {
    case setup, a, b, observe

    init(_ caller: Racer) { self = caller == .a ? .a : .b }

    var caller: Racer? { Racer(rawValue: rawValue) }
}

struct PartResult: Sendable, Hashable, Codable {
    /// The state that `observe` has returned, or a caller's answer. Equal values have equal texts.
    var value: String?
    var error: String?
    /// It is the same for errors that differ only in their messages.
    var errorType: String?
    /// Whether the test has named this error or answer as one that it expects.
    var isRefusal: Bool?
    /// In the races of a suite: whether no program fails in this way on purpose.
    var isBug: Bool?
    /// In the races of a suite: the line that has raised the error, or at which a caller waits.
    var site: CodeSite?
    /// In the races of a suite: what both callers have done besides their writes, as `observe` tells it.
    var effects: [SideEffect]?
    var files: [FileChange]?
    /// In the races of a suite: a read that has got a recorded reply, although a write may have changed that.
    var guess: String?
    /// For a job: the seconds by which its clock is ahead.
    var delay: Double?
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

    var refusals: String {
        switch self {
        case .swift: "the argument refusals"
        case .python: "refusals=[…]"
        case .commandLine: "--refusal"
        }
    }

    var lockNodes: String {
        switch self {
        case .swift: "redisNodes, with RaceServers.with(lockNodes: 5)"
        case .python: "holdfast_race.lock_nodes(5)"
        case .commandLine: "REDIS_NODES, with --lock-nodes 5"
        }
    }

    func faults(_ faults: [RaceFault]) -> String {
        switch self {
        case .swift: "RaceOptions with faults = [\(faults.map { ".\($0)" }.joined(separator: ", "))]"
        case .python: "faults=[\(faults.map { "\"\($0.rawValue)\"" }.joined(separator: ", "))]"
        case .commandLine:
            (faults.isEmpty ? ["none"] : faults.map(\.rawValue)).map { "--fault \($0)" }.joined(separator: " ")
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
