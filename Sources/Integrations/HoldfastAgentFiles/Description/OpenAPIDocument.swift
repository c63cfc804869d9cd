import HoldfastAgents
import HoldfastHTTP
import HoldfastYAML

/// The operations of an OpenAPI document (version 3), as tools.
struct OpenAPIDocument {
    struct Mistake: Error, Sendable {
        var message: String
        /// Whether the document is right, and the operation needs a body that no tool can send, such as an upload.
        var isUnsupportedBody: Bool = false
    }

    /// Some services describe a thousand operations, of which an agent needs a few.
    private static let maximumBytes = 32 << 20

    /// The headers that the agent file sets, in lower case.
    var givenHeaders: Set<String> = []
    /// The optional headers that the model may set, in lower case.
    var offeredHeaders: Set<String> = []
    /// Where the agent file says that the key goes.
    var givenKey: KeyPlacement?
    private let root: JSONValue
    private let writer: JSONWriter
    private var schemas: OpenAPISchemas { OpenAPISchemas(root: root) }

    /// - Throws: `AgentFileError` if the file is neither JSON nor YAML.
    init(path: String) throws(AgentFileError) {
        let text = try FileText.read(path, maximumBytes: Self.maximumBytes)
        // YAML does not know the escapes that JSON has for emoji.
        if let json = try? JSONValue(text: text) {
            root = json
            writer = JSONWriter(JSONLayout(JSONSource(text)))
        } else {
            let node = try FileNode.parse(text, path: path)
            root = FormCheck.json(node)
            writer = node.writer
        }
    }

    struct Operation {
        var id: String
        var method: String
        var tool: ToolDescription
        /// Why the server would not get an idempotency key. Nil if nothing says so.
        var keyProblem: String?
    }

    /// - Parameters:
    ///   - server: Replaces the document's own server.
    ///   - only: The ids of the operations to take; nil takes all whose body a tool can send.
    func operations(server: String?, only: [String]?) throws(Mistake) -> [Operation] {
        guard root["openapi"]?.string?.hasPrefix("3") == true || root["openapi"]?.text.hasPrefix("3") == true else {
            throw Mistake(message: "this is no OpenAPI document of version 3")
        }
        var operations: [Operation] = []
        var leftOut: Mistake?
        let keyHeader: String? = keyHeader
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
                    var reader: OpenAPIOperation = OpenAPIOperation(
                        schemas: schemas, givenHeaders: givenHeaders, offeredHeaders: offeredHeaders, givenKey: givenKey
                    )
                    let tool = try reader.tool(id, operation, shared, "\(method) \(url)", writer)
                    // HTTP defines the other methods as idempotent.
                    let problem: String? =
                        ["POST", "PATCH"].contains(method) ? reader.keyProblem(others: keyHeader) : nil
                    operations.append(Operation(id: id, method: method, tool: tool, keyProblem: problem))
                } catch {
                    let mistake: Mistake = Mistake(
                        message: "the operation \(id) cannot be a tool: \(error.message); 'only' can leave it out")
                    guard only == nil, error.isUnsupportedBody else { throw mistake }
                    leftOut = mistake
                }
            }
        }
        if let leftOut, operations.isEmpty { throw leftOut }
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

    /// The header in which other operations take an idempotency key. Nil if the document names none.
    private var keyHeader: String? {
        let items: [JSONValue] = Array((root["paths"]?.object ?? [:]).values)
        let operations: [JSONValue] = items + items.flatMap { Array(($0.object ?? [:]).values) }
        return operations.flatMap { $0["parameters"]?.array ?? [] }.compactMap { try? schemas.resolved($0) }
            .filter { $0["in"] == "header" }.compactMap { $0["name"]?.string }.filter(KeyPlacement.isUsualName).min()
    }
}
