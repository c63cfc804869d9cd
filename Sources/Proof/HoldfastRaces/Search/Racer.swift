/// One of the two tasks or callers of a race.
package enum Racer: String, Sendable, CaseIterable, Codable {
    case a, b

    package var other: Racer { self == .a ? .b : .a }
}
