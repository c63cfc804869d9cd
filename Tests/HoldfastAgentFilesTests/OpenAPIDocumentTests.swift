import Foundation
import HoldfastAgents
import TestWorld
import Testing

@testable import HoldfastAgentFiles

/// Documents as generators and bundlers write them.
@Suite(.timeLimit(.minutes(1))) struct OpenAPIDocumentTests {
    private func tools(_ text: String) throws -> [ToolDescription] {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let path = folder.path + "/api.yml"
        try "openapi: 3.1.0\n\(text)".write(toFile: path, atomically: false, encoding: .utf8)
        return try OpenAPIDocument(path: path).operations(server: nil, only: nil).map(\.tool)
    }

    @Test func serversAndReferences() throws {
        let tools = try tools(
            """
            servers: [{url: "https://{region}.example:{port}", variables: {region: {default: eu}, port: {default: 81}}}]
            paths:
              /a/{id}:
                get: {parameters: [{name: id, in: path, schema: {type: integer}}]}
              /b/{id}: {$ref: "#/components/pathItems/b"}
            components:
              pathItems:
                b:
                  servers: [{url: "https://files.example"}]
                  get: {parameters: [{$ref: "#/paths/~1a~1%7Bid%7D/get/parameters/0"}]}
            """)
        #expect(tools.map(\.http) == ["GET https://eu.example:81/a/{id}", "GET https://files.example/b/{id}"])
        #expect(tools.last?.arguments == ["id": ["type": "integer"]])
    }

    private func posting(_ type: String, _ schemas: [String]) -> String {
        """
        servers: [{url: "https://a.example"}]
        paths: {/a: {post: {requestBody: {content: {"\(type)": {schema: {$ref: "#/schemas/0"}}}}}}}
        schemas: [\(schemas.joined(separator: ", "))]
        """
    }

    @Test(arguments: ["application/json;charset=UTF-8", "*/*"]) func bodiesThatMayBeJSON(_ type: String) throws {
        #expect(try tools(posting(type, ["{properties: {a: {type: string}}}"]))[0].arguments?["a"] != nil)
    }

    /// Written out, twelve entities that all refer to each other have hundreds of millions of fields.
    @Test func entangledSchemasAreRefused() {
        let fields = (0..<12).map { "f\($0): {$ref: '#/schemas/\($0)'}" }.joined(separator: ", ")
        let text = posting("application/json", (0..<12).map { "{title: t\($0), properties: {\(fields)}}" })
        let mistake = #expect(throws: OpenAPIDocument.Mistake.self) { try tools(text) }
        #expect(mistake?.message.contains("more than 20000") == true)
    }
}
