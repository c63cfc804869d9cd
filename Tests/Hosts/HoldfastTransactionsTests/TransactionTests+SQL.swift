import Checkout
import Foundation
import HoldfastAgents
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
