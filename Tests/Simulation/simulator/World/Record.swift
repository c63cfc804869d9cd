import HoldfastHistory

/// What users are promised. Tests/Simulation/README.md has the words of each.
enum Promise: String, Sendable, Codable {
    case tokens, tenures, leases, updates, order, leader, freeLocks, jobs
    case once, cancel, budget, input, progress, truth, shutdown, fresh, limit, event, replay
    /// The simulator itself has gone wrong, or the process has crashed.
    case simulation
}

struct BrokenPromise: Sendable, Codable {
    let promise: Promise
    let text: String
}

/// All that one seed leaves behind.
struct Record {
    /// Whether each event of the trace is printed.
    nonisolated(unsafe) static var isPrinted: Bool = false

    /// It covers each byte on the network with its time, so two runs with one digest were the same.
    var digest: Hasher = .init()
    /// The faults and the main events, for people.
    var story: [String] = []
    var reached: Set<String> = []
    var violations: [BrokenPromise] = []
    var history: [HistoryEvent] = []
    var hasMutated: Bool = false
}

extension World {
    private var clock: String {
        let microseconds = String(now / 1000 % 1_000_000 + 1_000_000).dropFirst()
        return "\(now / 1_000_000_000).\(microseconds)"
    }

    func trace(_ bytes: [UInt8], _ title: @autoclosure () -> String) {
        record.digest.combine(now)
        bytes.withUnsafeBytes { record.digest.combine(bytes: $0) }
        if Record.isPrinted { print(clock, title(), RESP.text(of: bytes)) }
    }

    func tell(_ text: String) {
        record.digest.combine(text)
        record.story.append("\(clock) \(text)")
        if Record.isPrinted { print(clock, "#", text) }
    }

    /// Notes that a rare path was taken.
    func reach(_ path: String) { record.reached.insert(path) }

    func violate(_ promise: Promise, _ text: String) {
        tell("violation: \(text)")
        record.violations.append(BrokenPromise(promise: promise, text: text))
    }

    /// Gives the history to a checker of chaos.
    func judge(_ promise: Promise, _ judgement: Judgement) {
        guard let violation = judgement.violations.first else { return }
        violate(promise, ([violation.sentence] + violation.operations.prefix(6)).joined(separator: "\n    "))
    }
}

struct Unexpected: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
