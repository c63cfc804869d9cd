import Foundation
import HoldfastJSON
import Testing

@Suite struct DerivedSchemaTests {
    private enum Speed: String, Decodable, CaseIterable { case slow, fast }

    private struct Order: Decodable {
        struct Line: Decodable {
            var item: String
            var count: UInt8
            var price: Double?
        }

        var customerID: UUID
        var lines: [Line]
        var speed: Speed?
        var isGift: Bool
        var tags: Set<String>?
        var notes: [String: Int]?
        var extra: JSONValue?

        enum CodingKeys: String, CodingKey {
            case customerID = "customer_id"
            case lines, speed, isGift, tags, notes, extra
        }
    }

    @Test func aSchemaFollowsFromItsType() {
        let line = JSONSchema.object([
            .required("item", .string()), .required("count", .integer(0...255)), .optional("price", .number()),
        ])
        let expected = JSONSchema.object([
            .required("customer_id", .string(description: "a UUID")), .required("lines", .array(of: line)),
            .optional("speed", .choice(["slow", "fast"])), .required("isGift", .boolean()),
            .optional("tags", .array(of: .string())),
            .optional("notes", .verbatim(["type": "object", "additionalProperties": ["type": "integer"]])),
            .optional("extra", .verbatim([:])),
        ])
        #expect(JSONSchema(of: Order.self) == expected && expected.mistakes.isEmpty)
    }

    @Test func whatTheSchemaAcceptsCanBeDecoded() throws {
        let given: JSONValue = [
            "customer_id": "9B7C2F6E-0000-4000-8000-000000000001", "lines": [["item": "chair", "count": 2]],
            "isGift": false, "speed": .null, "notes": ["floor": 3],
        ]
        let order: Order = try JSONSchema(of: Order.self).checked(given).decoded()
        #expect(order.lines[0].count == 2 && order.speed == nil && order.notes == ["floor": 3])
    }

    @Test func descriptionsNeedPropertiesThatExist() {
        let schema = JSONSchema(of: Order.self)
        let described = schema.describing(["isGift": "Wrap it.", "notes": "For the driver."]).json["properties"]
        #expect(described?["isGift"]?["description"] == "Wrap it." && described?["notes"]?["type"] == "object")
        #expect(schema.describing(["gift": "Wrap it."]).mistakes == ["there is no property gift to describe"])
    }

    @Test func aTypeWithoutASchemaIsNamedWithItsRemedy() {
        struct Holder<Value: Decodable>: Decodable { var value: Value }
        struct Tree: Decodable { var children: [Tree] }
        enum Plain: String, Decodable { case one }
        enum Shape: Decodable { case circle(radius: Int) }
        func mistake(_ type: (some Decodable).Type) -> String { JSONSchema(of: type).mistakes.joined() }

        #expect(mistake(Holder<Plain>.self).contains(/arguments.value has the type Plain.*CaseIterable/))
        #expect(mistake(Tree.self).contains("contains itself"))
        #expect(mistake(Holder<Shape>.self).contains("plain properties"))
        #expect(mistake(Holder<Range<Int>>.self).contains("plain properties"))
    }
}
