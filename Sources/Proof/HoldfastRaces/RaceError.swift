/// The reason why a search of races cannot begin or go on.
public struct RaceError: Error, Sendable, Hashable, CustomStringConvertible {
    public let description: String

    init(_ description: String) { self.description = description }

    static func tls(_ server: String) -> RaceError {
        RaceError("the search cannot read TLS: connect to \(server) without it in this test")
    }

    static func unreadable(_ what: String) -> RaceError {
        RaceError("the search cannot follow \(what): leave it out of this test")
    }
}
