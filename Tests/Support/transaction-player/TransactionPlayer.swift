import Foundation
import HoldfastAgents
import HoldfastRedis
import HoldfastTransactions
import HoldfastWorkflows

/// Executes one run after another, whose transactions a test dictates. Tests/Conformance/README.md has the messages.
///
/// `transaction-player STORE DATABASE`
@main
struct TransactionPlayer {
    /// The instructions of one run. A replay gets them again, and the test gets each reply once.
    private actor Instructions {
        private var known: [JSONValue] = []

        func at(_ index: Int, after reply: JSONValue) async throws -> JSONValue {
            if index == known.count { known.append(try await exchange(reply)) }
            return known[index]
        }
    }

    static func main() async throws {
        let arguments = Array(CommandLine.arguments.dropFirst())
        guard arguments.count == 2 else { exit(2) }
        let runs = AgentRuns(RedisClient(try RedisConfiguration(url: arguments[0])))
        let database = try Database(url: arguments[1], runs: runs)
        let query = database.read("query") { (db, texts: [String]) in try await execute(texts, db) }
        let change = database.write("change") { (db, texts: [String]) in try await execute(texts, db) }
        while true {
            let instructions = Instructions()
            let id = try await exchange([:])["run"]?.string
            let workflow = Workflow("player") { (run, _: String) in
                var reply: JSONValue = [:]
                for index in 0... {
                    let next = try await instructions.at(index, after: reply)
                    guard let texts: [String] = try (next["query"] ?? next["change"])?.decoded() else { break }
                    do {
                        let rows = try await (next["query"]?.array == nil ? change : query)(run, texts)
                        reply = ["rows": .array(rows.map(JSONValue.string))]
                    } catch let failure as StepFailure {
                        reply = [failure.conflict == nil ? "failure" : "conflict": .string(failure.message)]
                    }
                }
            }
            let info = try await runs.run(workflow, "", id: id)
            precondition(info.status == .completed, "the run \(info.id) is \(info.status)")
        }
    }

    /// - Returns: the rows of the last query, in PostgreSQL's text.
    private static func execute(_ texts: [String], _ db: Transaction) async throws -> [String] {
        var rows: [String] = []
        for text in texts {
            let statement = SQL(unescaped: text)
            if text.hasPrefix("SELECT") {
                rows = try await db.rows("SELECT found::text FROM (\(statement)) AS found")
            } else {
                try await db.execute(statement)
            }
            _ = try await exchange(["sent": .string(text)])
        }
        return rows
    }

    private static func exchange(_ message: JSONValue) async throws -> JSONValue {
        try FileHandle.standardOutput.write(contentsOf: Data((message.text + "\n").utf8))
        let line = await withCheckedContinuation { waiter in
            DispatchQueue.global().async { waiter.resume(returning: readLine()) }
        }
        guard let line else { exit(0) }
        return try JSONValue(text: line)
    }
}
