import HoldfastAgents
import HoldfastRuntime
import HoldfastValues

extension JSONValue {
    /// An object without the members that have no value.
    static func members(_ members: [String: JSONValue?]) -> JSONValue { .object(members.compactMapValues { $0 }) }

    init?(_ text: String?) {
        guard let text else { return nil }
        self = .string(text)
    }

    init?(_ number: Int?) {
        guard let number else { return nil }
        self = .integer(Int64(number))
    }

    /// ISO 8601 in UTC, to the microsecond.
    init?(_ time: WallTime?) {
        guard let time else { return nil }
        self = .string(RQTime.format(time))
    }
}
