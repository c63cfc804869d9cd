/// One line of a history, in the format of Jepsen and its tools: the beginning of an operation (`invoke`), its end
/// (`ok`, `fail` or `info`), or a fault of the system.
///
/// The key is the first part of `value`, as in `jepsen.independent`: `[lock, token]`, `[register, value]`, `[job,
/// attempt]`. Some fields are Holdfast's own; other tools ignore them.
package struct HistoryEvent: Sendable, Hashable, Codable {
    /// The kind of an event.
    package enum Kind: String, Sendable, Hashable, Codable {
        /// The operation begins.
        case invoke
        /// The operation has happened.
        case ok
        /// The operation has certainly not happened, and never will.
        case fail
        /// It is unknown whether the operation has happened or will still happen. For a fault or a witness: an
        /// observation.
        case info
    }

    /// The number of the event in its history, from 0.
    package var index: Int
    /// The time in nanoseconds, on a clock that all processes of the machine share and that also counts suspension. In
    /// a merged history it is relative to the first event.
    package var time: Int64
    package var process: HistoryProcess
    package var type: Kind
    /// The operation's function: see ``HistoryFunction``.
    package var f: String
    package var value: HistoryValue
    /// The reason why the operation failed, or why its result is unknown.
    package var error: String?
    /// The token that was acquired, or that was sent to a resource.
    package var token: Int64?
    /// The time until which the holder may rely on its lease, on the same clock as `time`.
    package var until: Int64?
    /// The number of message rounds of an acquisition.
    package var rounds: Int?
    /// The name of the operating system's process, as faults use it.
    package var client: String?

    package init(
        index: Int = 0, time: Int64, process: HistoryProcess, type: Kind, f: String, value: HistoryValue = .null,
        error: String? = nil, token: Int64? = nil, until: Int64? = nil, rounds: Int? = nil,
        client: String? = nil
    ) {
        self.index = index
        self.time = time
        self.process = process
        self.type = type
        self.f = f
        self.value = value
        self.error = error
        self.token = token
        self.until = until
        self.rounds = rounds
        self.client = client
    }
}

extension HistoryEvent {
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        // A history numbers its events itself, so other recorders need not.
        index = try fields.decodeIfPresent(Int.self, forKey: .index) ?? 0
        time = try fields.decode(Int64.self, forKey: .time)
        process = try fields.decode(HistoryProcess.self, forKey: .process)
        type = try fields.decode(Kind.self, forKey: .type)
        f = try fields.decode(String.self, forKey: .f)
        value = try fields.decodeIfPresent(HistoryValue.self, forKey: .value) ?? .null
        // Tests with Jepsen number their registers. Only faults have a number in this place.
        if process != .nemesis, case .list(var parts) = value, case .number(let name)? = parts.first {
            parts[0] = .text("\(name)")
            value = .list(parts)
        }
        // Jepsen's reasons may be lists.
        error = try fields.decodeIfPresent(HistoryValue.self, forKey: .error)?.description
        token = try fields.decodeIfPresent(Int64.self, forKey: .token)
        until = try fields.decodeIfPresent(Int64.self, forKey: .until)
        rounds = try fields.decodeIfPresent(Int.self, forKey: .rounds)
        client = try fields.decodeIfPresent(String.self, forKey: .client)
    }
}

/// The author of an event. A client does one thing at a time. It does nothing more after an operation whose result is
/// unknown.
package enum HistoryProcess: Sendable, Hashable, Codable {
    case client(Int)
    /// The process that injects faults.
    case nemesis
    /// A record of the resource itself, read after the run. If it contradicts the clients, the record counts.
    case witness

    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let number = try? container.decode(Int.self) {
            self = .client(number)
            return
        }
        switch try container.decode(String.self) {
        case "nemesis": self = .nemesis
        case "witness": self = .witness
        case let other:
            throw DecodingError.dataCorruptedError(
                in: container, debugDescription: "a process is a number, \"nemesis\" or \"witness\", not \(other)")
        }
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .client(let number): try container.encode(number)
        case .nemesis: try container.encode("nemesis")
        case .witness: try container.encode("witness")
        }
    }
}
