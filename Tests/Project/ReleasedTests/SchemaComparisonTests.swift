import HoldfastAgents
import Testing

@Suite("A break of a route or of a field is found") struct SchemaComparisonTests {
    private static let released = """
        {"paths": {"/runs": {"post": {
            "description": "Needs the scope `run`.",
            "parameters": [{"name": "wait", "in": "query", "required": false, "schema": {"maximum": 60}}],
            "requestBody": {"required": true, "content": {"application/json": {"schema": {
                "required": ["agent"], "properties": {"agent": {"type": "string"}, "policy": {"enum": ["queue"]}}}}}},
            "responses": {"201": {"content": {"application/json": {"schema": {
                "required": ["id"], "properties": {"id": {}, "turns": {"type": "integer"}}}}}}}}}}}
        """

    private func breaks(_ old: String, _ new: String) throws -> [Break] {
        try #require(Self.released.contains(old))
        let released = Interface(openAPI: try JSONValue(text: Self.released))
        let present = Interface(openAPI: try JSONValue(text: Self.released.replacing(old, with: new)))
        return Interface(text: released.text).breaks(in: present, of: "gateway", serves: Bound.serves)
    }

    @Test(arguments: [
        ("/runs", "/run"), ("`run`", "`operate`"), ("wait", "patience"), ("false", "true"), ("60", "59"),
        (#"["agent"]"#, #"["agent", "policy"]"#), ("queue", "line"), ("201", "200"), (#"["id"]"#, "[]"),
        ("integer", "string"),
    ])
    func isFound(_ old: String, _ new: String) throws { #expect(try breaks(old, new) != []) }

    @Test(arguments: [
        ("60", "61"), (#"["agent"]"#, "[]"), (#""queue""#, #""queue", "line""#), (#"["id"]"#, #"["id", "turns"]"#),
        (#""policy""#, #""limits": {"required": ["turns"], "properties": {"turns": {}}}, "policy""#),
    ])
    func anAdditionIsNone(_ old: String, _ new: String) throws { #expect(try breaks(old, new) == []) }
}
