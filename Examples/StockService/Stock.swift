import Holdfast

/// The stock of one item. All instances of the service share it.
struct Stock: Codable, Sendable {
    var left = 10
}

/// Reserves one piece for an order, and returns how many are left.
struct Reserve: Job {
    static let name = "stock.reserve"

    var item: String
    var order: String

    func perform(_ context: JobContext) async throws -> Int {
        // A job can run twice, and a client can order twice. With the key, the second time returns the first result.
        try await context.value("stock/\(item)", initially: Stock()).update(key: "order/\(order)") { stock in
            guard stock.left > 0 else { throw PermanentFailure("\(item) is sold out") }
            stock.left -= 1
            return stock.left
        }
    }
}

/// The agent's tool. The schema for the model is derived from `Arguments`.
struct Restock: Tool {
    struct Arguments: Decodable, Sendable {
        var item: String
        var count: UInt16
    }

    let name = "restock"
    let description = "Adds a delivery to the stock."
    let effect = ToolEffect.idempotent
    let holdfast: HoldfastClient

    func call(_ arguments: Arguments, context: ToolContext) async throws -> JSONValue {
        let stock = try holdfast.value("stock/\(arguments.item)", initially: Stock())
        try await stock.update(key: context.idempotencyKey) { $0.left += Int(arguments.count) }
        return "entered"
    }
}
