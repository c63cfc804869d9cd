import HoldfastAgents
import HoldfastHTTP
import HoldfastYAML

/// The operations of an OpenAPI document (version 3), as tools.
struct OpenAPIDocument {
    struct Mistake: Error, Sendable { var message: String }

    /// Some services describe a thousand operations, of which an agent needs a few.
    private static let maximumBytes = 32 << 20

    private let root: JSONValue
    private var schemas: OpenAPISchemas { OpenAPISchemas(root: root) }

    /// - Throws: `AgentFileError` if the file is neither JSON nor YAML.
    init(path: String) throws(AgentFileError) {
        let text = try FileText.read(path, maximumBytes: Self.maximumBytes)
        // YAML does not know the escapes that JSON has for emoji.
        if let json = try? JSONValue(text: text) {
            root = json
        } else {
            root = FormCheck.json(try FileNode.parse(text, path: path))
        }
    }

    struct Operation {
        var id: String
        var method: String
        var tool: ToolDescription
    }

    /// - Parameters:
    ///   - server: Replaces the document's own server.
    ///   - only: The ids of the operations to take; nil takes all.
    func operations(server: String?, only: [String]?) throws(Mistake) -> [Operation] {
        guard root["openapi"]?.string?.hasPrefix("3") == true || root["openapi"]?.text.hasPrefix("3") == true else {
            throw Mistake(message: "this is no OpenAPI document of version 3")
        }
        var operations: [Operation] = []
        for (path, item) in (root["paths"]?.object ?? [:]).sorted(by: { $0.key < $1.key }) {
            // A path that cannot be read matters only if its operations may be wanted.
            let item = only == nil ? try schemas.resolved(item) : (try? schemas.resolved(item)) ?? item
            for method in HTTPMethod.allCases.map(\.rawValue) {
                guard let operation = item[method.lowercased()] else { continue }
                let id = operation["operationId"]?.string ?? "\(method.lowercased())\(path)"
                if let only, !only.contains(id) { continue }
                guard let server = server ?? Self.server(of: [operation, item, root]),
                    server.contains("://") || server.hasPrefix("$")
                else {
                    let cause: String =
                        server == nil
                        ? "the document names no server; add 'server' with its URL" : "'server' needs a URL"
                    throw Mistake(message: "\(cause), which begins with http:// or https://")
                }
                do {
                    let shared = item["parameters"]?.array ?? []
                    let url = (server.hasSuffix("/") ? String(server.dropLast()) : server) + path
                    let tool = try tool(id, operation, shared, "\(method) \(url)")
                    operations.append(Operation(id: id, method: method, tool: tool))
                } catch {
                    throw Mistake(
                        message: "the operation \(id) cannot be a tool: \(error.message); 'only' can leave it out")
                }
            }
        }
        if let missing = only?.first(where: { id in !operations.contains { $0.id == id } }) {
            throw Mistake(message: "the document has no operation '\(missing)'")
        }
        return operations
    }

    /// The URL of the first server that one of these parts names, with the defaults of its variables.
    private static func server(of parts: [JSONValue]) -> String? {
        guard let server = parts.compactMap({ $0["servers"]?[0] }).first else { return nil }
        return server["url"]?.string?.replacing(/\{([^{}]+)\}/) { match in
            let value = server["variables"]?[String(match.output.1)]?["default"]
            return value?.string ?? value?.text ?? String(match.output.0)
        }
    }

    /// The media type with which a body is sent as JSON, and the fields that it has.
    private func form(of body: JSONValue) throws(Mistake) -> (type: String, OpenAPISchemas.Fields) {
        let forms: [(type: String, schema: JSONValue?)] = (try schemas.resolved(body)["content"]?.object ?? [:])
            .sorted { $0.key < $1.key }.map {
                (String($0.key.lowercased().prefix { $0 != ";" && $0 != " " }), $0.value["schema"])
            }
        let fitting: [(type: String, schema: JSONValue?)] = ["/json", "+json", "application/*", "*/*"].flatMap { end in
            forms.filter { $0.type.hasSuffix(end) }
        }
        var reason: String = fitting.isEmpty ? "is not JSON" : "has no schema"
        for (type, schema) in fitting {
            guard let schema else { continue }
            guard let fields = try schemas.fields(of: schema) else {
                reason = "is not an object"
                continue
            }
            if fields.schemas.isEmpty, OpenAPISchemas.isOpen(try schemas.resolved(schema)) {
                throw Mistake(message: "its body has no named fields")
            }
            return (type.contains("*") ? "application/json" : type, fields)
        }
        throw Mistake(message: "its body \(reason)")
    }

    private func tool(
        _ id: String, _ operation: JSONValue, _ shared: [JSONValue], _ request: String
    ) throws(Mistake) -> ToolDescription {
        var arguments: [String: JSONValue] = [:]
        var query: [String] = []
        var styles: [String: QueryStyle] = [:]
        for parameter in shared + (operation["parameters"]?.array ?? []) {
            let parameter = try schemas.resolved(parameter)
            guard let name = parameter["name"]?.string, let place = parameter["in"]?.string else { continue }
            // Headers are the operator's: 'headers' sets them.
            guard place == "path" || place == "query" else { continue }
            if place == "query" {
                query.append(name)
                styles[name] = QueryStyle(parameter: parameter)
            }
            let isRequired = place == "path" || parameter["required"]?.bool == true
            arguments[name] = try schemas.argument(
                parameter["schema"] ?? ["type": "string"], isRequired: isRequired,
                description: parameter["description"],
                isInURL: true)
        }
        var summary = [operation["summary"]?.string, operation["description"]?.string].compactMap(\.self)
        var bodyType: String?
        if let body = operation["requestBody"] {
            let fields: OpenAPISchemas.Fields
            (bodyType, fields) = try form(of: body)
            for (name, field) in fields.schemas {
                let argument = try schemas.argument(field, isRequired: fields.required.contains(name))
                guard arguments.updateValue(argument, forKey: name) == nil else {
                    throw Mistake(message: "'\(name)' is a parameter and a part of the body")
                }
            }
            if !fields.forms.isEmpty {
                let forms = fields.forms.map { "(\($0.joined(separator: ", ")))" }.joined(separator: " or ")
                summary.append("Give the fields of one of these forms: \(forms).")
            }
        }
        let name = id.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") ? $0 : "_" }
        var tool = ToolDescription(name: String(String(name).prefix(64)))
        tool.description = summary.isEmpty ? request : String(summary.joined(separator: "\n").prefix(2000))
        tool.http = request
        tool.query = query.isEmpty ? nil : query
        tool.styles = styles.isEmpty ? nil : styles
        tool.bodyType = bodyType
        tool.arguments = arguments
        return tool
    }
}
