import HoldfastAgents
import HoldfastResources

/// How a list or an object is written in a query. OpenAPI says so with `style` and `explode`.
enum QueryStyle: String, Codable, Sendable {
    /// `id=1&id=2`, and an object's members under their own names.
    case exploded
    case commas
    case spaces
    case pipes
    /// `filter[state]=open`
    case deep

    /// Nil if the parameter is written as JSON.
    init?(parameter: JSONValue) {
        if parameter["content"] != nil { return nil }
        let style: String = parameter["style"]?.string ?? "form"
        let explodes: Bool = parameter["explode"]?.bool ?? (style == "form")
        switch style {
        case "deepObject": self = .deep
        case _ where explodes: self = .exploded
        case "spaceDelimited": self = .spaces
        case "pipeDelimited": self = .pipes
        default: self = .commas
        }
    }

    /// The parts of the query, percent-encoded. Without a style, lists are exploded and objects are JSON.
    static func pairs(_ name: String, _ value: JSONValue, _ style: QueryStyle?) -> [String] {
        func word(_ value: JSONValue) -> String { (value.string ?? value.text).percentEncoded }
        let key: String = name.percentEncoded
        let members: [(key: String, value: JSONValue)]? = value.object?.filter { $0.value != .null }
            .sorted { $0.key < $1.key }
        switch (style, members) {
        case (.deep, let members?): return members.flatMap { pairs("\(name)[\($0.key)]", $0.value, .deep) }
        case (.deep, nil):
            return value.array?.enumerated().flatMap { pairs("\(name)[\($0)]", $1, .deep) } ?? ["\(key)=\(word(value))"]
        case (.exploded, let members?): return members.flatMap { pairs($0.key, $0.value, nil) }
        case (.exploded, nil), (nil, _): return (value.array ?? [value]).map { "\(key)=\(word($0))" }
        case (.commas, _), (.spaces, _), (.pipes, _):
            let words: [JSONValue] = members?.flatMap { [.string($0.key), $0.value] } ?? value.array ?? [value]
            let separator: String = style == .commas ? "," : style == .spaces ? "%20" : "%7C"
            return words.isEmpty ? [] : ["\(key)=" + words.map(word).joined(separator: separator)]
        }
    }
}
