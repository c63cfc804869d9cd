import HoldfastAgents
import HoldfastHummingbird
import HoldfastLocks
import HoldfastResources
import HoldfastSQLite
import Testing

extension Sample {
    private static let long = Duration.seconds(36_500 * 86_400)
    private static let token = FencingToken(rawValue: 7)

    /// One fenced value in each place that there is.
    private func values() async throws -> [any FencedResource] {
        [
            try RedisResource("page", on: store, retention: Self.long),
            try FileResource("\(directory)/page.txt", retention: Self.long),
            try await SQLiteStore.open("\(directory)/pages.sqlite").resource("page", retention: Self.long),
        ]
    }

    private var ledger: Ledger { Ledger("main", on: store) }

    private func request() throws -> RequestClaim {
        RequestClaim(
            resource: "/pages/1", token: Self.token, scope: "alice", key: try IdempotencyKey("edit 1"),
            fingerprint: "0123456789abcdef", owner: "sample")
    }

    private var answer: StoredResponse {
        StoredResponse(status: 201, fields: [.init(name: "location", value: "/pages/1")], body: Array("made".utf8))
    }

    /// Values in Redis, in a file and in SQLite; the answer to a request; and a ledger on which an agent has worked.
    func storeValues() async throws {
        for value in try await values() {
            _ = try await value.raise(to: Self.token)
            _ = try await value.apply(Array("first".utf8), token: Self.token, key: IdempotencyKey("edit 1"))
        }
        let requests = RedisRequestStore(on: store)
        let claim = try request()
        _ = try await requests.begin(claim, lease: .seconds(10), retention: Self.long, abandoned: .refuse)
        _ = try await requests.complete(claim, with: answer, retention: Self.long)

        _ = try await ledger.create(["alice": 10, "bob": 0])
        try await runAgent(repeats: false)
    }

    /// Values and answers are there, tokens below the fence are refused, and no effect happens a second time.
    func checkValues() async throws {
        for value in try await values() {
            let old = FencingToken(rawValue: 6)
            await #expect(throws: ResourceError.self) { try await value.raise(to: old) }
            #expect(try await value.raise(to: Self.token) == Array("first".utf8))
            let again = try await value.apply(Array("first".utf8), token: Self.token, key: IdempotencyKey("edit 1"))
            #expect(again == WriteReceipt(token: Self.token, sequence: 1, isReplay: true))
            let next = try await value.apply(Array("second".utf8), token: Self.token, key: IdempotencyKey("edit 2"))
            #expect(next == WriteReceipt(token: Self.token, sequence: 2, isReplay: false))
        }
        let requests = RedisRequestStore(on: store)
        let repeated = try await requests.begin(
            request(), lease: .seconds(10), retention: Self.long, abandoned: .refuse)
        #expect(repeated == .replay(answer))
        #expect(try await requests.raise("/pages/1", to: FencingToken(rawValue: 6)) == .stale(fence: Self.token))

        let entry = try #require(try await ledger.journal().first)
        #expect(entry.transfer == Transfer(from: "alice", to: "bob", amount: 4) && entry.key == "run 1:1:0")
        #expect(entry.fromBalance == 6 && entry.toBalance == 4 && entry.who == "sample")
        try await runAgent(repeats: true)
        #expect(try await ledger.balances() == ["alice": 6, "bob": 4])
        #expect(try await ledger.journalLength() == 1)
    }

    /// The same run of an agent, which moves 4 credits once.
    private func runAgent(repeats: Bool) async throws {
        let model = ScriptedModel(turns: [
            .init(calls: [.init("transfer", ["from": "alice", "to": "bob", "amount": 4])]),
            .init(say: "Done.", expect: #""repeated":\#(repeats)"#),
        ])
        let tools = try ToolSet(LedgerTools(ledger, locks: locks, who: "sample").all)
        let answer = try await Agent(model: model, tools: tools).run("Move 4 credits to bob.", runID: "run 1")
        #expect(answer.text == "Done.")
    }
}
