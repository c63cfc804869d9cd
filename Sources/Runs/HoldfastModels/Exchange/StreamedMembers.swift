/// The members of an object whose texts and lists arrive in pieces.
///
/// They are joined once, at the end: a model that thinks for long sends tens of thousands of pieces.
struct StreamedMembers {
    private var pieces: [String: [JSONValue]]

    init(_ members: [String: JSONValue] = [:]) { pieces = members.mapValues { [$0] } }

    mutating func append(_ piece: JSONValue?, to name: String) {
        if let piece, piece != .null { pieces[name, default: []].append(piece) }
    }

    mutating func replace(_ name: String, with value: JSONValue?) { pieces[name] = value.map { [$0] } }

    var joined: [String: JSONValue] {
        pieces.compactMapValues { pieces in
            switch pieces.last {
            case .string?: .string(pieces.compactMap(\.string).joined())
            case .array?: .array(pieces.flatMap { $0.array ?? [] })
            default: pieces.last
            }
        }
    }
}
