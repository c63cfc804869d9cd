import HoldfastAgents

// How an operation becomes a tool:
//
// - Bodies are sent as JSON, as a form or as text. If the body is an object, each of its fields is an argument. A
//   field that has the same name as a parameter becomes the argument `body_NAME`. A body that is no object is the
//   argument `body`.
// - An operation that needs another type of body, such as a multipart upload, gets no tool. Naming it in `only` is an
//   error.
// - Schemas reach the model as JSON Schema, with `format` and `pattern`. Holdfast leaves it to the service to check
//   these two, and keywords such as `oneOf`.
// - A request has only the values that the model gives. Holdfast does not add the `default` of an optional field, and
//   sends `null` only where the body's schema allows it. Queries and forms follow the document's `style` and
//   `explode`.
//
// Anthropic's API refuses argument names such as `page[size]`. Holdfast shows the model `page_size` instead, and the
// tool still gets `page[size]`.

/// Makes a tool of one operation of an OpenAPI document.
struct OpenAPIOperation {
    typealias Mistake = OpenAPIDocument.Mistake

    let schemas: OpenAPISchemas
    /// See ``OpenAPIDocument``.
    let givenHeaders: Set<String>
    let offeredHeaders: Set<String>
    let givenKey: KeyPlacement?

    private var tool: ToolDescription = ToolDescription()
    private var arguments: [String: JSONValue] = [:]
    /// The names of the arguments in the document's order.
    private var names: [String] = []
    /// The place that this operation has for the key.
    private var declaredKey: KeyPlacement?
    private var summary: [String] = []

    init(schemas: OpenAPISchemas, givenHeaders: Set<String>, offeredHeaders: Set<String>, givenKey: KeyPlacement?) {
        (self.schemas, self.givenHeaders, self.offeredHeaders, self.givenKey) = (
            schemas, givenHeaders, offeredHeaders, givenKey
        )
    }

    /// - Parameter shared: The parameters of the operation's path.
    mutating func tool(
        _ id: String, _ operation: JSONValue, _ shared: [JSONValue], _ request: String, _ writer: JSONWriter
    ) throws(Mistake) -> ToolDescription {
        summary = [operation["summary"]?.string, operation["description"]?.string].compactMap(\.self)
        for parameter in shared + (operation["parameters"]?.array ?? []) { try add(try schemas.resolved(parameter)) }
        if let body = operation["requestBody"] { try add(body: try schemas.resolved(body), writer) }
        let name = id.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") ? $0 : "_" }
        tool.name = String(String(name).prefix(64))
        tool.description = summary.isEmpty ? request : String(summary.joined(separator: "\n").prefix(2000))
        (tool.http, tool.arguments) = (request, arguments)
        tool.layout = JSONLayout(orders: [names] + (writer.layout(of: .object(arguments))?.orders ?? []))
        // A length alone names no place, so the place that the document declares still holds.
        let fallback: KeyPlacement? = givenKey?.field == nil ? givenKey : nil
        tool.idempotencyKey = givenKey?.header != nil ? givenKey : declaredKey ?? fallback
        tool.idempotencyKey?.maxLength = [givenKey?.maxLength, declaredKey?.maxLength].compactMap(\.self).min()
        // The usual header keeps its usual form.
        if tool.idempotencyKey?.header?.lowercased() == "idempotency-key", tool.idempotencyKey?.maxLength == nil {
            tool.idempotencyKey = nil
        }
        return tool
    }

    /// Why the server would not get the key.
    /// - Parameter others: The header in which other operations of the document take it.
    func keyProblem(others: String?) -> String? {
        if let limit = declaredKey?.maxLength, limit < KeyPlacement.shortest {
            return "its key has at most \(limit) characters, and a safe one needs \(KeyPlacement.shortest)"
        }
        if let field = givenKey?.field, declaredKey?.field != field { return "it has no field '\(field)' for the key" }
        guard let others, declaredKey == nil, givenKey?.header == nil else { return nil }
        return "other operations take the key in \(others), and this one does not; 'idempotency_key' overrides this"
    }

    private mutating func add(_ parameter: JSONValue) throws(Mistake) {
        guard let name = parameter["name"]?.string, let place = parameter["in"]?.string else { return }
        let schema: JSONValue = parameter["schema"] ?? ["type": "string"]
        let isRequired: Bool = place == "path" || parameter["required"]?.bool == true
        switch place {
        case "path": break
        case "query":
            tool.query = (tool.query ?? []) + [name]
            if try takeKey(name, schema) { return }
            if let style = QueryStyle(parameter: parameter) {
                tool.styles = (tool.styles ?? [:]).merging([name: style]) { $1 }
            }
        case "header":
            if KeyPlacement.isUsualName(name) {
                declaredKey = KeyPlacement(header: name, maxLength: try maxLength(schema))
                return
            }
            guard try isArgument(header: name, isRequired: isRequired) else { return }
            tool.headerArguments = (tool.headerArguments ?? []) + [name]
        default: return
        }
        names.append(name)
        arguments[name] = try schemas.argument(
            schema, isRequired: isRequired, description: parameter["description"], isInURL: true)
    }

    /// An optional header may choose whose account is used, so the model gets it only if the file says so.
    private func isArgument(header name: String, isRequired: Bool) throws(Mistake) -> Bool {
        let lowered: String = name.lowercased()
        if offeredHeaders.contains(lowered) { return true }
        // OpenAPI says that parameters with the last three names are ignored.
        let isSet: Bool = givenHeaders.contains(lowered) || lowered == givenKey?.header?.lowercased()
        guard isRequired, !isSet, !["accept", "content-type", "authorization"].contains(lowered) else { return false }
        if lowered.contains(/auth|cookie|token|secret|key|password/) {
            throw Mistake(message: "it needs the header \(name), which 'headers' must set")
        }
        return true
    }

    /// - Returns: whether this field is the one for the key, and so no argument.
    private mutating func takeKey(_ name: String, _ schema: JSONValue) throws(Mistake) -> Bool {
        guard givenKey?.field.map({ $0 == name }) ?? (givenKey?.header == nil && KeyPlacement.isUsualName(name)) else {
            return false
        }
        declaredKey = KeyPlacement(field: name, maxLength: try maxLength(schema))
        return true
    }

    private func maxLength(_ schema: JSONValue) throws(Mistake) -> Int? {
        try schemas.resolved(schema)["maxLength"]?.integer.map { Int(max(1, $0)) }
    }

    private mutating func add(body: JSONValue, _ writer: JSONWriter) throws(Mistake) {
        let forms: [(type: String, content: JSONValue)] = (body["content"]?.object ?? [:]).sorted { $0.key < $1.key }
            .map { (String($0.key.lowercased().prefix { $0 != ";" && $0 != " " }), $0.value) }
        let preferred: [String] = [
            "/json", "+json", HTTPBodyForm.type, "application/*", "*/*", "/plain", "/octet-stream",
        ]
        let fitting: [(type: String, content: JSONValue)] = preferred.flatMap { end in
            forms.filter { $0.type.hasSuffix(end) }
        }
        if fitting.isEmpty { throw Mistake(message: "its body is not JSON, a form or text", isUnsupportedBody: true) }
        guard let (written, content) = fitting.first(where: { $0.content["schema"] != nil }),
            let schema = content["schema"]
        else { throw Mistake(message: "its body has no schema") }
        let type: String = written.contains("*") ? "application/json" : written
        let isOpen: Bool = OpenAPISchemas.isOpen(try schemas.resolved(schema))
        guard let fields = try schemas.fields(of: schema), !fields.schemas.isEmpty || !isOpen else {
            let name: String = freeName("body")
            names.append(name)
            arguments[name] = try schemas.argument(
                schema, isRequired: body["required"] == true, description: body["description"])
            (tool.bodyType, tool.bodyArgument) = (type, name)
            return
        }
        tool.bodyType = type
        for name in writer.ordered(fields.schemas.keys) {
            guard let field = fields.schemas[name], try !takeKey(name, field) else { continue }
            let own: String = freeName(name)
            names.append(own)
            if own != name { tool.bodyNames = (tool.bodyNames ?? [:]).merging([own: name]) { $1 } }
            arguments[own] = try schemas.argument(field, isRequired: fields.required.contains(name))
            if let encoding = content["encoding"]?[name], encoding["style"] != nil || encoding["explode"] != nil {
                tool.styles = (tool.styles ?? [:]).merging([own: QueryStyle(parameter: encoding) ?? .exploded]) { $1 }
            }
        }
        if !fields.forms.isEmpty {
            let forms = fields.forms.map { "(\($0.joined(separator: ", ")))" }.joined(separator: " or ")
            summary.append("Give the fields of one of these forms: \(forms).")
        }
    }

    /// A path and a body may use one name for two values, such as the old and the new name of a user.
    private func freeName(_ name: String) -> String { arguments[name] == nil ? name : freeName("body_" + name) }
}
