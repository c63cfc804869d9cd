/// An error of PostgreSQL, or of the connection to it.
public struct SQLError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The SQLSTATE, such as `23505` for a duplicate. A connection that fails or breaks has `08006`.
    public let code: String
    public let message: String

    public init(code: String = "08006", message: String) {
        self.code = code
        self.message = message
    }

    public var description: String { "\(message) (SQLSTATE \(code))" }
}

extension SQLError {
    /// The kind of an error, which decides whether another attempt is made.
    enum Meaning: String {
        /// The call itself is wrong, or its data forbid it.
        case refusal
        case race
        /// The server cannot work now.
        case outage
        /// A server that takes no writes says this to Holdfast's first statement. Later it is the function's mistake.
        case standby
        /// An outage, unless the user has set that limit for the function.
        case timeout
        /// The code is ahead of its migration, or behind it.
        case misfit
    }

    /// The classes are those of appendix A of PostgreSQL's manual. The longest beginning counts, and all other classes
    /// are refusals. A test keeps this table equal to that of Python's `_errors.py`, which names each entry.
    static let meanings: [String: Meaning] = [
        "08": .outage, "0A": .standby, "25006": .standby, "25P03": .outage, "25P04": .timeout, "28": .outage,
        "3D": .outage, "3F": .misfit, "40001": .race, "40003": .outage, "40P01": .race, "42703": .misfit,
        "42P01": .misfit, "53": .outage, "53400": .refusal, "55000": .standby, "55P03": .timeout, "57": .outage,
        "57014": .timeout, "58": .outage, "72": .race, "F0": .outage, "XX001": .outage, "XX002": .outage,
    ]

    var meaning: Meaning { Self.meanings[code] ?? Self.meanings[String(code.prefix(2))] ?? .refusal }

    var isLockTimeout: Bool { code == "55P03" }

    /// Whether a unique or an exclusion constraint has refused a row.
    var isDuplicate: Bool { code == "23505" || code == "23P01" }

    /// Whether `holdfast.claim` has found the key of another function.
    var isReusedKey: Bool { code == "HF002" }
}
