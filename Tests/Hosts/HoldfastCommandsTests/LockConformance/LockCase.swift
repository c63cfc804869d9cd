/// A case of Tests/Conformance/locks.json, whose README describes the fields.
struct LockCase: Decodable {
    struct Step: Decodable {
        enum Comparison: String, Decodable {
            case same, larger
        }

        let who: String
        let `do`: Instruction?
        let gets: String?
        let token: Comparison?
    }

    struct Instruction: Codable, Sendable {
        enum Operation: String, Codable {
            case lock, shared, slot, lead, leave, check, read, write, leader, change
        }

        let op: Operation
        var names: [String]?
        var slots: Int?
        var candidate: String?
        var wait: Double?
        var holdAtMost: Double?
        var reentrant: Bool?
        var value: Int?
    }

    struct Reply: Decodable, Sendable {
        let text: String
        var token: Int64?
    }

    let rule: String
    let steps: [Step]
}

/// Follows instructions in one language, and answers each.
protocol LockPlayer: Sendable {
    func send(_ instruction: LockCase.Instruction) async throws
    func reply() async throws -> LockCase.Reply
}
