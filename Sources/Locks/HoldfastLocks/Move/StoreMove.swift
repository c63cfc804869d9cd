import HoldfastRedis
import HoldfastRuntime

/// The store's part of a ``LockMove``: its record of which lock nodes it works with.
struct StoreMove: Sendable {
    let client: RedisClient
    private let keys: LockKeys
    /// Tells this move from another one.
    private let name: String

    init(_ client: RedisClient, prefix: String) {
        self.client = client
        keys = LockKeys(prefix: client.configuration.key(prefix))
        name = client.runtime.randomHex(bytes: 8)
    }

    /// The lock cluster that the store works with, or did before a move began; nil for none, or for the store itself.
    func recordedCluster() async throws(RedisError) -> Successor? {
        let fields: [ChoiceField] = [.nodes, .former, .servers]
        let command = RedisCommand("HMGET", arguments: [keys.choice] + fields.map(\.argument))
        let values = try await client.send(command.idempotent).array?.map(\.text) ?? []
        guard values.count == fields.count, let id = values[0] == ChoiceWord.moving.rawValue ? values[1] : values[0],
            !id.isEmpty, ChoiceWord(rawValue: id) == nil
        else { return nil }
        let own = try await NodeRecord.read(client, keys).descriptor
        if own?.id == id, own?.nodes == 1 { return nil }
        return Successor(id: id, servers: values[2] ?? "")
    }

    /// The cluster that an unfinished move may have started.
    func successor() async throws(RedisError) -> Successor? {
        let command = RedisCommand("HGET", keys.choice, RedisArgument(NodeField.successor.rawValue))
        return try await client.send(command.idempotent).text.map(Successor.init(text:))
    }

    func record(_ successor: Successor, overruled: Set<String>) async throws {
        let isRecorded = try await successor.record(
            in: keys.choice, of: client, if: ChoiceField.move.rawValue, is: name, overruled: overruled)
        guard isRecorded else { throw Self.overtaken }
    }

    private static let overtaken = LockError.invalid(
        "the store has lost data during the move, or another move has begun: run it again")

    /// Ends the store's grants, and tells the clients that watch its choice.
    /// - Returns: The longest lease that can be out, and the store's high-water mark; nil if that is its choice.
    func begin(to choice: String, shortestWait: Duration) async throws(RedisError) -> (longest: Duration, high: Int64)?
    {
        let arguments = LockScripts.BeginMove.arguments {
            switch $0 {
            case .choice: RedisArgument(choice)
            case .move: RedisArgument(name)
            case .shortestWait: RedisArgument(shortestWait.milliseconds)
            }
        }
        let begun = try await call(LockScripts.beginMove, arguments).array?.compactMap(\.integer) ?? []
        return begun.count == 2 ? (.milliseconds(begun[0]), begun[1]) : nil
    }

    /// - Parameter longest: The longest lease of the new choice.
    func finish(with choice: String, servers: String, longest: Duration) async throws {
        let arguments = LockScripts.FinishMove.arguments {
            switch $0 {
            case .choice: RedisArgument(choice)
            case .move: RedisArgument(name)
            case .servers: RedisArgument(servers)
            case .longest: RedisArgument(longest.milliseconds)
            }
        }
        guard try await call(LockScripts.finishMove, arguments).integer == 1 else { throw Self.overtaken }
    }

    private func call(_ script: RedisScript, _ arguments: [RedisArgument]) async throws(RedisError) -> RedisReply {
        try await client.run(script, keys: [keys.choice, keys.node], arguments: arguments)
    }
}
