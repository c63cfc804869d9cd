import Foundation
import HoldfastAgents
import TestWorld
import Testing

@testable import HoldfastAgentFiles

/// Documents as generators and bundlers write them.
@Suite(.timeLimit(.minutes(1))) struct OpenAPIDocumentTests {
    private func tools(_ text: String, only: [String]? = nil) throws -> [ToolDescription] {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let path = folder.path + "/api.yml"
        try "openapi: 3.1.0\n\(text)".write(toFile: path, atomically: false, encoding: .utf8)
        return try OpenAPIDocument(path: path).operations(server: nil, only: only).map(\.tool)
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

    @Test func anUploadIsLeftOutUnlessItIsWanted() throws {
        let alone = posting("multipart/form-data", ["{properties: {file: {type: string, format: binary}}}"])
        let text = alone.replacing("paths: {", with: "paths: {/b: {get: {}}, ")
        #expect(try tools(text).map(\.http) == ["GET https://a.example/b"])
        for (text, only) in [(text, ["get/b", "post/a"]), (alone, nil)] {
            let mistake = #expect(throws: OpenAPIDocument.Mistake.self) { try tools(text, only: only) }
            #expect(mistake?.message.contains("post/a cannot be a tool: its body is not JSON") == true)
        }
    }

    /// Written out, twelve entities that all refer to each other have hundreds of millions of fields.
    @Test func entangledSchemasAreRefused() {
        let fields = (0..<12).map { "f\($0): {$ref: '#/schemas/\($0)'}" }.joined(separator: ", ")
        let text = posting("application/json", (0..<12).map { "{title: t\($0), properties: {\(fields)}}" })
        let mistake = #expect(throws: OpenAPIDocument.Mistake.self) { try tools(text) }
        #expect(mistake?.message.contains("more than 20000") == true)
    }

    @Test func aCallSendsWhatTheModelGave() throws {
        let fields = """
            {required: [owner], properties: {public: {type: boolean, default: true}, title: {type: string},
             due: {type: string, nullable: true}, tag: {anyOf: [{type: string}, {type: "null"}]},
             owner: {type: [string, "null"]}, boss: {nullable: true, allOf: [{type: string}]}}}
            """
        let schema = try tools(posting("application/json", [fields]))[0].parameters()
        let nulls: JSONValue = ["due": .null, "tag": .null, "owner": .null, "boss": .null]
        #expect(try schema.checked(nulls) == nulls)
        #expect(try schema.checked(["owner": "a", "title": .null]) == ["owner": "a"])
        #expect(schema.json["properties"]?["public"]?["description"] == "(default: true)")
    }

    @Test(arguments: [
        ("", "[1,2]", "p=1&p=2"), ("explode: false", #"["a,b",2]"#, "p=a%2Cb,2"), ("explode: false", "[]", ""),
        ("style: pipeDelimited", "[1,2]", "p=1%7C2"), ("style: spaceDelimited", "[1,2]", "p=1%202"),
        ("", #"{"size":5}"#, "size=5"), ("explode: false", #"{"size":5}"#, "p=size,5"),
        ("style: deepObject", #"{"a":{"b":"c"}}"#, "p%5Ba%5D%5Bb%5D=c"),
        ("content: {}", #"{"a":1}"#, "p=%7B%22a%22%3A1%7D"),
    ])
    func aQueryHasTheStyleOfItsParameter(_ style: String, _ value: String, _ query: String) throws {
        let tool = try tools(
            "servers: [{url: 'https://a'}]\npaths: {/a: {get: {parameters: [{name: p, in: query, \(style)}]}}}")[0]
        #expect(QueryStyle.pairs("p", try JSONValue(text: value), tool.styles?["p"]).joined(separator: "&") == query)
    }

    @Test(arguments: [
        ("{allOf: [{$ref: '#/schemas/1'}]}", "null"), ("{}", "null"), ("{enum: [a, null]}", "null"),
        ("{$ref: '#/schemas/2', nullable: true}", "null"), ("{type: string, enum: [a], nullable: true}", "null"),
        ("{type: string, nullable: true, allOf: [{$ref: '#/schemas/2'}]}", "null"),
        ("{type: object, properties: {}}", #"{"x":1}"#),
        ("{properties: {b: {type: string}}, additionalProperties: true}", #"{"x":1}"#),
    ])
    func whatAFieldAllowsIsSent(_ field: String, _ value: String) throws {
        let schemas = ["{properties: {a: \(field)}}", "{type: string, nullable: true}", "{type: string}"]
        let arguments = try JSONValue(text: #"{"a":\#(value)}"#)
        #expect(try tools(posting("application/json", schemas))[0].parameters().checked(arguments) == arguments)
    }

    @Test func aPartMayOnlyRequireFields() throws {
        let schemas = [
            "{allOf: [{$ref: '#/schemas/1'}, {required: [a, id]}]}",
            "{properties: {a: {type: string}, id: {$ref: '#/schemas/2'}}}", "{type: string, readOnly: true}",
        ]
        let tool = try tools(posting("application/merge-patch+json", schemas))[0]
        #expect(tool.arguments == ["a": ["type": "string"]] && tool.bodyType == "application/merge-patch+json")
    }
}
