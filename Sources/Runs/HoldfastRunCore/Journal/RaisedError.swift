/// The class of an exception in a client's code, and where it was raised. It has no message and no source text, so it
/// cannot hold a secret.
package struct RaisedError: Sendable, Hashable {
    private static let mostPlaces: Int = 20
    private static let longestText: Int = 300

    package let name: String
    /// The user's own frames, such as `shop/pay.py:12 in charge`. The innermost comes first.
    package let places: [String]

    package init?(_ json: JSONValue?) {
        guard let name = json?["name"]?.string else { return nil }
        self.name = String(name.prefix(Self.longestText))
        let places: [String] = (json?["places"]?.array ?? []).compactMap(\.string)
        self.places = places.prefix(Self.mostPlaces).map { String($0.prefix(Self.longestText)) }
    }

    var json: JSONValue { ["name": .string(name), "places": .array(places.map(JSONValue.string))] }
}
