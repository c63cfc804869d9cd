import Checkout
import Foundation
import HoldfastAgents
import HoldfastWorkflows
import Testing

@testable import HoldfastTransactions

extension TransactionTests {
    @Test func valuesReachTheServerAsTheyAre() async throws {
        struct Row: Decodable, Equatable {
            let text: String
            let missing: Int?
            let sum: Int
            let exact: String
            let isSame: Bool
            let list: [String?]
            let json: JSONValue
        }
        let site = try await Site()
        let text = "'; DROP TABLE account; --"
        let list = ["a\"\u{301},b\\", nil, "NULL"]
        let json: JSONValue = ["a": [1, true]]
        let date = Date(timeIntervalSince1970: 1.000002)
        let comparison: SQL = "\(date) = timestamptz '1970-01-01 00:00:01.000002Z'"
        let row: Row? = try await site.database.transaction { db in
            try await db.first(
                """
                SELECT \(text) AS text, \(Int?.none)::int AS missing, sum(\(Int64.max)::bigint) AS sum,
                    \(Decimal(string: "0.10000000000000000001"))::numeric::text AS exact, \(comparison) AS "isSame",
                    to_jsonb(\(list)::text[]) AS list, \(json)::jsonb AS json
                """)
        }
        #expect(
            row
                == Row(
                    text: text, missing: nil, sum: .max, exact: "0.10000000000000000001", isSame: true, list: list,
                    json: json))
        await #expect(throws: SQLError.self) { try await site.execute("SELECT \("a\0b")") }
    }

    @Test func columnsComeBackEqualOrAreRefused() async throws {
        let site = try await Site()
        try await site.database.transaction { db in
            func check<Value: SQLValue & Decodable & Equatable>(_ value: Value, _ type: SQL) async throws {
                let back = try await db.first("SELECT \(value)::\(type)", as: Value.self)
                #expect(back == value)
            }
            try await db.execute("SET LOCAL TIME ZONE 'Asia/Kolkata'")
            for seconds in [1_800_000_000.25, 951_782_400, -4e9] {
                try await check(Date(timeIntervalSince1970: seconds), "timestamptz")
                try await check([Date(timeIntervalSince1970: seconds)], "timestamp[]")
            }
            try await check(Date(timeIntervalSince1970: 86_400), "date")
            try await check(Decimal(string: "1.234567890123456789"), "numeric")
            try await check([Decimal(1) / 3, 0, -100], "numeric[]")
            try await check([Data([0, 92, 255]), Data()], "bytea[]")
            try await check(["a\"\u{301},{b\\", nil, "NULL", ""], "text[]")
            try await check([Int](), "int[]")
            try await check(12, "numeric(9,2)")
            try await check([true, false], "bool[]")
            try await check([UUID()], "uuid[]")
            try await check(Double.infinity, "float8")
            let matrix = try await db.first("SELECT ARRAY[[1, 2], [3, 4]]", as: [[Int]].self)
            #expect(matrix == [[1, 2], [3, 4]])
            await #expect(throws: DecodingError.self) { try await db.first("SELECT 1 + 1e-60", as: Decimal.self) }
            await #expect(throws: DecodingError.self) { try await db.first("SELECT 1 + 1e-20", as: Int.self) }
            await #expect(throws: DecodingError.self) { try await db.first("SELECT 'infinity'::date", as: Date.self) }
        }
    }

    @Test(arguments: ["refunded_by", "refundedBy", "\"refundedBy\""])
    func aPropertyFindsItsColumn(name: String) async throws {
        struct Order: Decodable { let refundedBy: String? }
        let order = try await Site().database.transaction {
            try await $0.first("SELECT 'clerk' AS \(SQL(unescaped: name))", as: Order.self)
        }
        #expect(order?.refundedBy == "clerk")
    }

    @Test func anOptionalPropertyWithoutAColumnIsNoNull() async throws {
        struct Order: Decodable {
            let id: Int
            let refundedBy: String?
        }
        try await Site().database.transaction { db in
            await #expect(throws: DecodingError.self) {
                try await db.first("SELECT 1 AS id, 2 AS cents", as: Order.self)
            }
            let order = try await db.first("SELECT 1 AS id, NULL AS refunded_by", as: Order.self)
            #expect(order?.id == 1)
        }
    }

    @Test func aWorkflowGetsTheErrorOfItsWrite() async throws {
        struct Overdrawn: Error, Codable { let amount: Decimal }
        let site = try await Site()
        let take = site.database.write("take") { (_, amount: Decimal) -> Int in throw Overdrawn(amount: amount) }
        let unexpected = try await site.failure { run in
            let failure = await #expect(throws: StepFailure.self) { try await take(run, Decimal(1) / 3) }
            #expect(failure?.error(as: Overdrawn.self)?.amount == Decimal(1) / 3)
        }
        #expect(unexpected == nil)
    }

    @Test func aPlainTransactionNeverRollsBackWithoutAnError() async throws {
        let site = try await Site()
        await #expect(throws: SQLError.self) {
            try await site.database.transaction { _ = try? await $0.execute("SELECT 1 / 0") }
        }
        let escaped = try await site.database.transaction { $0 }
        await #expect(throws: TransactionError.self) { try await escaped.execute("SELECT 1") }
    }

    @Test(arguments: [
        ("SELECT 1 FOR NO KEY UPDATE", true, false), ("lock table a", true, false), ("End", false, true),
        ("SELECT 'for update', \"for share\", E'\\' for update' -- for update", false, false),
        ("ROLLBACK WORK TO s", false, false), ("-- x\nPREPARE TRANSACTION 'a'", false, true),
    ])
    func onlyTheCodeOfAStatementCounts(text: String, takesLocks: Bool, endsTransaction: Bool) {
        #expect(SQLWords(text).takesLocks == takesLocks)
        #expect(SQLWords(text).endsTransaction == endsTransaction)
    }

    @Test func bothLanguagesGiveErrorsTheSameMeanings() throws {
        let path = Checkout.root.appending(path: "clients/python/src/holdfast_agents/postgres/_errors.py")
        let entries = try String(contentsOf: path, encoding: .utf8).matches(of: /"(\w+)": Meaning\.(\w+)/)
        let python = Dictionary(uniqueKeysWithValues: entries.map { (String($0.1), $0.2.lowercased()) })
        #expect(python == SQLError.meanings.mapValues(\.rawValue))
    }
}
