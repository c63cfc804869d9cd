import HoldfastAgents

/// The bodies and the answers of the routes of effects.
enum EffectSchemas {
    private static let scope: [JSONSchema.Property] = [
        .optional("tool", .string(length: 1...200)),
        .optional("agent", .string(length: 1...200, description: "Also selects the runs that it has started.")),
    ]
    private static let context = BodySchema.Free(
        name: "context", kind: .object, description: "Values of the runs' context, such as the customer.")

    static let switchBody = BodySchema(
        properties: scope + [
            .required("setting", .choice(EffectSwitch.Setting.allCases.map(\.rawValue))),
            .optional("reason", .string(length: 0...1000)),
        ], free: [context])

    static let capBody = BodySchema(
        properties: scope + [
            .required("most", .number(description: "The bound.")),
            .optional("within", .number(description: "The window in seconds. A cap on rows has none.")),
            .optional(
                "sum", .string(length: 1...200, description: "Bounds the sum of this argument, and not the calls.")),
            .optional(
                "each", .string(length: 1...200, description: "An argument, or context.NAME, with a total each.")),
            .optional("rows", .boolean(description: "Bounds the rows of one transaction step.")),
        ], free: [context])

    static let selection = BodySchema(
        properties: scope + [
            .optional("since", .string(length: 1...40, description: "A day or a time (RFC 3339).")),
            .optional("until", .string(length: 1...40)),
        ], free: [context, .init(name: "effects", kind: .array, description: "The ids of effects, instead.")])

    private static let optionalText: JSONValue = ["type": ["string", "null"]]
    private static let texts: JSONValue = .list(of: .anyText)

    private static let effect: JSONValue = .record(
        "Effect",
        [
            "id": .anyText, "run": .anyText, "agent": .anyText, "context": ["type": "object"], "tool": .anyText,
            "at": ["type": "number", "description": "Seconds since 1970."], "arguments": [:], "result": [:],
            "state": ["type": "string", "description": "done, in_flight, unknown, undone or held."], "approvers": texts,
            "started_runs": texts, "has_undo": ["type": "boolean"],
        ])

    static let page: JSONValue = .record("EffectPage", ["effects": .list(of: effect), "next": optionalText])
    static let change: JSONValue = .record(
        "ControlChange",
        [
            "in_flight": .list(of: effect), "warnings": texts, "released": .list(of: effect),
            "previous": ["type": ["object", "null"]],
        ])
    static let started: JSONValue = .record("StartedUndo", ["run": .anyText])
    static let status: JSONValue = .record(
        "Controls",
        [
            "switches": .list(of: ["type": "object"]), "caps": .list(of: ["type": "object"]),
            "held_runs": ["type": "integer"],
            "warnings": texts, "held": .list(of: effect),
        ])
    static let plan: JSONValue = .record(
        "UndoPlan",
        [
            "id": .anyText,
            "items": .list(of: .record("UndoItem", ["effect": effect, "action": .anyText, "reason": .anyText])),
        ])
}
