import Checkout
import Foundation
import HoldfastCluster
import HoldfastConnection
import HoldfastLocks
import HoldfastRedis
import Testing

/// Tests/Conformance/README.md describes the cases.
@Suite("The cases that the locks of both languages pass", .timeLimit(.minutes(5)))
struct LockConformanceTests {
    /// Each form plays all parts once, and meets each other form in both orders.
    @Test func eachCaseHasItsResultInEachPairOfLanguages() async throws {
        let file = try Data(contentsOf: Checkout.root.appending(path: "Tests/Conformance/locks.json"))
        let cases = try JSONDecoder().decode([LockCase].self, from: file)
        let forms = ["swift", "blocking", "asyncio"]
        try await withPlayers(forms) { players in
            for outer in forms {
                for middle in forms {
                    let parts = ["a": outer, "b": middle, "c": outer]
                    for (number, lockCase) in cases.enumerated() {
                        let prefix = "\(outer)/\(middle)/\(number)/"
                        try await play(lockCase, prefix: prefix) { players["\(parts[$0] ?? "") \($0)"] }
                    }
                }
            }
        }
    }

    private func play(_ lockCase: LockCase, prefix: String, _ players: (String) -> (any LockPlayer)?) async throws {
        var latest: Int64 = 0
        for (index, step) in lockCase.steps.enumerated() {
            let place = Comment(rawValue: "\(prefix) \(lockCase.rule), step \(index + 1)")
            guard let player = players(step.who) else { throw LockError.invalid("\(step.who) is not a, b or c") }
            if var instruction = step.do {
                instruction.names = (instruction.names ?? ["x"]).map { prefix + $0 }
                try await player.send(instruction)
            }
            guard let wanted = step.gets else { continue }
            let reply = try await player.reply()
            try #require(reply.text == wanted, place)
            let token: Int64 = reply.token ?? 0
            if step.token == .same { #expect(token == latest, place) }
            if step.token == .larger { #expect(token > latest, place) }
            latest = reply.token ?? latest
        }
    }

    /// - Parameter body: Gets the players by their form and part, such as `swift a`.
    private func withPlayers(_ forms: [String], _ body: ([String: any LockPlayer]) async throws -> Void) async throws {
        try await withTemporaryCluster(nodes: 3) { cluster in
            let nodes = try LockClusterConfiguration(urls: cluster.nodeURLs).withGivenTimeout { _ in "30s" }
            _ = try await LockCluster.initialize(nodes)
            let locks = try await LockCluster.connect(nodes)
            let store = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
            var players: [String: any LockPlayer] = [:]
            var tasks: [Task<Void, any Error>] = []
            var failure: (any Error)?
            do {
                for part in ["a", "b", "c"] {
                    let player = SwiftLockPlayer(locks: locks, store: store)
                    players["swift \(part)"] = player
                    tasks.append(Task { try await player.play() })
                    for form in forms where form != "swift" {
                        players["\(form) \(part)"] = try await PythonLockPlayer(form, on: cluster)
                    }
                }
                try await body(players)
            } catch { failure = error }
            for task in tasks { task.cancel() }
            for task in tasks { _ = await task.result }
            for player in players.values { await (player as? PythonLockPlayer)?.end() }
            await store.close()
            await locks.close()
            if let failure { throw failure }
        }
    }
}
