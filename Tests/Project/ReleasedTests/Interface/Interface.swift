/// An interface that others rely on, as lines of text at places: the declarations of a type, the options of a command,
/// the fields of a key.
///
/// Each line is a promise: it must stay. A line that begins with `needs ` is a demand as well. It says what others have
/// to write: a requirement if they conform, a case if they switch, an option if they call. A new demand breaks them.
struct Interface: Equatable, Sendable {
    private(set) var places: [String: Set<String>] = [:]

    mutating func add(_ lines: some Sequence<String>, at place: String) {
        // No user's code depends on where an enum keeps its values.
        places[String(place.trimmingPrefix("indirect ")), default: []].formUnion(lines)
    }

    mutating func add(_ line: String, at place: String) { add([line], at: place) }

    static let demand = "needs "

    /// The promise in a line, whether it is a demand or not.
    static func promise(_ line: String) -> String {
        line.hasPrefix(demand) ? String(line.dropFirst(demand.count)) : line
    }

    /// The same with every alias replaced by the type that it stands for: a type that was renamed is found under its
    /// old name as long as that is an alias.
    func resolving(_ aliases: [String: String]) throws -> Interface {
        var text = text
        for (alias, type) in aliases where text.contains(alias) {
            text.replace(try Regex("\\b\(alias.replacing(".", with: "\\."))\\b"), with: type)
        }
        return Interface(text: text)
    }
}

// ---- As text, to be kept and to be read in a diff

extension Interface {
    /// Places stand at the margin with their lines below them. Lines that begin with a colon, such as `: Sendable`,
    /// stand behind their place: `struct Lease: Hashable, Sendable`.
    var text: String {
        var text = ""
        for (place, lines) in places.sorted(by: { $0.key < $1.key }) {
            let behind = lines.filter { $0.hasPrefix(": ") }.map { $0.dropFirst(2) }.sorted()
            text += place + (behind.isEmpty ? "" : ": " + behind.joined(separator: ", ")) + "\n"
            let below = lines.filter { !$0.hasPrefix(": ") }
            for line in below.sorted(by: { (Self.promise($0), $0) < (Self.promise($1), $1) }) {
                text += "    \(line)\n"
            }
        }
        return text
    }

    /// Reads ``text``. Lines that begin with `#` are comments.
    init(text: String) {
        var place = ""
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            if line.hasPrefix("    ") {
                add(String(line.dropFirst(4)), at: place)
                continue
            }
            // The colon of `where Context : RequestContext` belongs to the place.
            let colon = line.ranges(of: ": ").first { line[..<$0.lowerBound].last != " " }
            place = String(line[..<(colon?.lowerBound ?? line.endIndex)])
            let behind = colon.map { line[$0.upperBound...].split(separator: ", ") } ?? []
            add(behind.map { ": \($0)" }, at: place)
        }
    }
}
