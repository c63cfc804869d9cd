import HoldfastAgents

/// The query of a page with a list. Links and forms carry it on.
struct PageQuery: Sendable {
    /// Without empty values.
    private(set) var values: [String: String]

    init(_ values: [String: String]) { self.values = values.filter { !$0.value.isEmpty } }

    /// - Parameter cursor: The parameter that says where the page begins.
    init(_ call: Call, without cursor: String) {
        self.init(call.parameters.compactMapValues(\.string).filter { $0.key != cursor })
    }

    var isEmpty: Bool { values.isEmpty }

    subscript(name: String) -> String? { values[name] }

    func setting(_ name: String, _ value: String?) -> PageQuery {
        var query: PageQuery = self
        query.values[name] = value
        return query
    }

    func address(_ path: String) -> String {
        let pairs: [String] = values.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.pathPart)" }
        return pairs.isEmpty ? path : "\(path)?\(pairs.joined(separator: "&"))"
    }

    /// Sends the values on with a form.
    /// - Parameter shown: Those that have a field of their own.
    func hiddenFields(except shown: Set<String> = []) -> Markup {
        Markup(values.sorted { $0.key < $1.key }.filter { !shown.contains($0.key) }) { name, value in
            "<input type=\"hidden\" name=\"\(name)\" value=\"\(value)\">"
        }
    }

    func field(_ name: String, _ label: String, hint: String = "", type: String = "search", isWide: Bool = false)
        -> Markup
    {
        """
        <label\(.when(isWide, " class=\"wide\""))>\(label)<input type="\(type)" name="\(name)" maxlength="200"
        value="\(values[name] ?? "")" placeholder="\(hint)"></label>
        """
    }

    /// Links to the first page and to the next one.
    func pages(_ path: String, cursor: String, isFirst: Bool, next: String?) -> Markup {
        guard !isFirst || next != nil else { return "" }
        return """
            <nav class="pages" id="pages" aria-label="Pages of this list">
            <span>\(.when(!isFirst, "<a href=\"\(address(path))\">First page</a>"))</span>
            \(.when(next != nil, "<a href=\"\(setting(cursor, next).address(path))\">Next page</a>"))
            </nav>
            """
    }
}
