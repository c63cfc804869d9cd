import HoldfastAgents
import HoldfastYAML

extension FileReview {
    /// The members of a tool or a set, with the command of each look-up split into words.
    mutating func splittingLookUps(
        _ given: [String: JSONValue], _ node: FileNode, _ place: String
    ) -> [String: JSONValue] {
        var members: [String: JSONValue] = given
        members["look_up"] = given["look_up"].map { split($0, node["look_up"] ?? node, "\(place).look_up") }
        guard var byTool = given["look_ups"]?.object else { return members }
        for (name, lookUp) in byTool.sorted(by: { $0.key < $1.key }) {
            byTool[name] = split(lookUp, node["look_ups"]?[name] ?? node, "\(place).look_ups.\(name)")
        }
        members["look_ups"] = .object(byTool)
        return members
    }

    /// Checks the look-ups of a tool or of an MCP server's tools. A request to the tool's own server gets its headers.
    /// - Parameter operation: Set if the look-up is one of an OpenAPI document's `look_ups`.
    mutating func checkLookUps(
        of tool: inout ToolDescription, operation: String? = nil, _ node: FileNode, _ place: String
    ) {
        for (name, lookUp) in (tool.lookUps ?? [:]).sorted(by: { $0.key < $1.key }) {
            check(lookUp, of: tool, node["look_ups"]?[name] ?? node, "\(place).look_ups.\(name)")
        }
        guard let lookUp = tool.lookUp else { return }
        let own: FileNode = (operation.map { node["look_ups"]?[$0] } ?? node["look_up"]) ?? node
        let ownPlace: String = place + (operation.map { ".look_ups.\($0)" } ?? ".look_up")
        check(lookUp, of: tool, own, ownPlace)
        if let rules = try? tool.rules() {
            do { _ = try lookUp.added(to: rules) { _, _ in .notFound } } catch {
                note(own, ownPlace, [], error.description)
            }
        }
        let origins: [Template?] = [lookUp.http, tool.http].map { $0.flatMap { try? RequestLine($0).origin } }
        if lookUp.headers == nil, origins[0] != nil, origins[0] == origins[1] { tool.lookUp?.headers = tool.headers }
    }

    private mutating func split(_ lookUp: JSONValue, _ node: FileNode, _ place: String) -> JSONValue {
        guard var members = lookUp.object, let command = members["command"] else { return lookUp }
        members["command"] = words(command, "command", node, place)
        return .object(members)
    }

    private mutating func check(
        _ lookUp: LookUpDescription, of tool: ToolDescription, _ node: FileNode, _ place: String
    ) {
        var reader: ToolDescription = lookUp.reader
        reader.arguments = (tool.arguments ?? [:]).merging((tool.fixed ?? [:]).mapValues { _ in "string" }) { $1 }
        checkContext(of: reader, node, place)
        if lookUp.fences == true, tool.http == nil, tool.command == nil {
            note(node, place, ["fences"], "only a request or a program gets the number of its attempt")
        }
        for (name, value) in (lookUp.headers ?? [:]).sorted(by: { $0.key < $1.key }) {
            checkHeader(name, value, node, place)
        }
        guard let request = lookUp.http else { return checkPlaceholders(reader, node, place) }
        do {
            let target: Template = try RequestLine(request).target
            if target.arguments.isEmpty {
                note(node, place, ["http"], "the URL must tell which call is meant: add {\(LookUpDescription.keyName)}")
            }
            reader.arguments?[LookUpDescription.keyName] = "string"
            // The arguments of an MCP server's tools are known when it runs.
            if tool.mcp == nil { checkArguments(of: target, reader, node, place, "http") }
        } catch {
            note(node, place, ["http"], error.message)
        }
    }
}
