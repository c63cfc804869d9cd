import HTTPTypes
import HoldfastAgents

/// Describes endpoints as an OpenAPI 3.1 document (https://spec.openapis.org/oas/v3.1.1.html).
enum OpenAPIDocument {
    static func json(_ endpoints: [Endpoint], under base: BasePath) -> JSONValue {
        var paths: [String: [String: JSONValue]] = [:]
        for endpoint in endpoints where endpoint.group != nil {
            paths[endpoint.path, default: [:]][endpoint.method.rawValue.lowercased()] = operation(endpoint)
        }
        var schemas: [String: JSONValue] = ["Problem": Refusal.schema]
        let described: JSONValue = JSONValue.object(paths.mapValues { .object($0) }).referring(to: &schemas)
        return [
            "openapi": "3.1.0",
            "info": [
                "title": "Holdfast", "version": "1",
                "description": "Runs of agents, approvals, jobs, locks, fenced values, documents and memory.",
            ],
            "servers": [["url": .string(base.text.isEmpty ? "/" : base.text)]],
            "paths": described,
            "components": [
                "schemas": .object(schemas),
                "securitySchemes": [
                    "token": [
                        "type": "http", "scheme": "bearer",
                        "description": .string(
                            "A token with `run` and without `read` reaches only the runs that it has started, on "
                                + "every route. Limits and a context narrow a token further."),
                    ]
                ],
            ],
        ]
    }

    private static func operation(_ endpoint: Endpoint) -> JSONValue {
        var parts = endpoint.path.split(separator: "/").filter { $0.hasPrefix("{") }.map { part -> JSONValue in
            [
                "name": .string(String(part.dropFirst().dropLast())), "in": "path", "required": true,
                "schema": ["type": "string", "minLength": 1],
            ]
        }
        parts += endpoint.parameters.map { parameter in
            [
                "name": .string(parameter.name), "in": parameter.header != nil ? "header" : "query",
                "required": .bool(parameter.isRequired), "schema": parameter.schema.json,
            ]
        }
        var responses: [String: JSONValue] = [
            "default": [
                "description": "The request was not done, and `detail` says why.",
                "content": ["application/problem+json": ["schema": ["$ref": "#/components/schemas/Problem"]]],
            ]
        ]
        for answer in endpoint.answers {
            var members: [String: JSONValue] = ["description": .string(answer.description)]
            if let content = answer.content { members["content"] = .object([content.type: ["schema": content.schema]]) }
            responses[String(answer.status.code)] = .object(members)
        }
        var operation: [String: JSONValue] = [
            "operationId": .string(endpoint.name ?? ""), "summary": .string(endpoint.summary),
            "tags": .array([.string(endpoint.group ?? "")]),
            "parameters": .array(parts), "responses": .object(responses),
        ]
        if let scope = endpoint.scope {
            operation["security"] = [["token": []]]
            operation["description"] = .string(
                "Needs the scope `\(scope.rawValue)`" + (endpoint.showsOwnRuns ? ", or `run` for own runs." : "."))
        }
        switch endpoint.body {
        case .none: break
        case .json(let schema):
            operation["requestBody"] = [
                "required": .bool(!schema.isOptional), "content": ["application/json": ["schema": schema.json]],
            ]
        case .anyJSON: operation["requestBody"] = ["required": false, "content": ["application/json": ["schema": [:]]]]
        case .bytes, .document:
            operation["requestBody"] = [
                "required": false,
                "content": ["application/octet-stream": ["schema": ["type": "string", "format": "binary"]]],
            ]
        }
        return .object(operation)
    }
}
