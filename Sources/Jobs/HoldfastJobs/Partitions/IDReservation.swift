package import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Keeps an id that a caller has chosen unique across the partitions of a cluster, which no script can see together.
///
/// The caller reserves the id in its own partition, and then looks for a record or a reservation in all others. Of two
/// callers at least one sees the other. The script that creates the record uses the reservation up, and refuses if it
/// has lapsed, so a caller that was paused cannot act on an old look. No clock matters for that.
///
/// `P:hf:reserved:KIND:ID` has the tokens that reserve an id, by the time of their expiry.
package struct IDReservation: Sendable {
    package enum Kind: String, Sendable {
        case job, run

        /// The key of a record, between the prefix and the id.
        fileprivate var record: String { self == .job ? JobKey.job.text([]) : RunKey.infix }
    }

    package enum Outcome<Value> {
        case created(Value)
        /// Other partitions have records with these ids. Nothing was created.
        case taken([(id: String, partition: RedisClient)])
    }

    private static let lifetime: Int = 60
    /// How long a caller waits for another one's reservation to become a record, or to be given up.
    private static let patience: Duration = .seconds(5)
    private static let page: Int = 500

    private let kind: Kind
    private let ids: [String]
    private let keys: RQKeys
    private let store: RedisClient

    /// - Parameter store: The client of all partitions.
    package init(_ kind: Kind, ids: [String], keys: RQKeys, store: RedisClient) {
        (self.kind, self.ids, self.keys, self.store) = (kind, ids, keys, store)
    }

    /// A line of Lua that uses a reservation up, or ends the script. It does nothing without a token.
    /// - Parameters:
    ///   - id: An expression in Lua.
    ///   - token: An expression in Lua.
    package static func check(_ kind: Kind, id: String, token: String) -> String {
        "if \(token) and redis.call('ZREM', \(key(kind, id: id)), \(token)) == 0 then "
            + "return redis.error_reply('LAPSED the reservation of the id ' .. \(id) .. ' has lapsed: try again') end"
    }

    /// The key of a reservation in Lua.
    package static func key(_ kind: Kind, id: String) -> String {
        "P .. '\(JobKey.reserved.text([kind.rawValue]))' .. \(id)"
    }

    /// Reserves the ids in a partition, and calls `create` with the token for ``check(_:id:token:)``. It begins again
    /// if the reservation lapses.
    /// - Parameter redis: Finds the client's error in an error of `create`.
    package func create<Value, Failure: Error>(
        in partition: RedisClient, wrap: (RedisError) -> Failure, redis: (Failure) -> RedisError?,
        _ create: (_ token: String) async throws(Failure) -> Value
    ) async throws(Failure) -> Outcome<Value> {
        var attempts: Int = 0
        while true {
            let reservation: Outcome<String>
            do { reservation = try await reserve(in: partition) } catch { throw wrap(error) }
            switch reservation {
            case .taken(let records): return .taken(records)
            case .created(let token):
                attempts += 1
                do { return .created(try await create(token)) } catch {
                    if redis(error) == nil { try? await call(Self.release, token, in: partition) }
                    guard redis(error)?.serverPrefix == "LAPSED", attempts < 3 else { throw error }
                }
            }
        }
    }

    private func reserve(in partition: RedisClient) async throws(RedisError) -> Outcome<String> {
        let runtime: any Runtime = store.runtime
        let deadline: Instant = runtime.now.advanced(by: Self.patience)
        while true {
            let token: String = runtime.randomHex(bytes: 8)
            try await call(Self.reserve, token, in: partition)
            let rivals: [Rival]
            do throws(RedisError) {
                rivals = try await store.partitions.filter { $0 !== partition }
                    .concurrentMap { other throws(RedisError) in try await self.rivals(in: other) }.flatMap(\.self)
            } catch {
                try? await call(Self.release, token, in: partition)
                throw error
            }
            guard let first = rivals.first else { return .created(token) }
            try await call(Self.release, token, in: partition)
            if rivals.contains(where: \.isRecord) {
                return .taken(rivals.filter(\.isRecord).map { ($0.id, $0.partition) })
            }
            guard runtime.now < deadline,
                (try? await runtime.sleep(for: runtime.jitter(upTo: .milliseconds(100)))) != nil
            else {
                let message: String =
                    "another request is creating the \(kind) \(first.id): try again in \(Self.lifetime) s"
                throw RedisError(.timedOut, .notSent, message, server: store.server)
            }
        }
    }

    private struct Rival: Sendable {
        let id: String
        let partition: RedisClient
        let isRecord: Bool
    }

    private func rivals(in partition: RedisClient) async throws(RedisError) -> [Rival] {
        let prefix: String = keys.on(partition).prefix
        func both(_ id: String) -> [RedisArgument] {
            [
                RedisArgument(prefix + JobKey.reserved.text([kind.rawValue, id])),
                RedisArgument(prefix + kind.record + id),
            ]
        }
        var rivals: [Rival] = []
        for page in pages {
            // One command, because a reservation turns into a record at any moment.
            let any: RedisCommand = RedisCommand("EXISTS", arguments: page.flatMap(both))
            guard try await partition.send(any.idempotent).integer != 0 else { continue }
            let records: [Result<RedisReply, RedisError>] = try await partition.pipeline(
                page.map { RedisCommand("EXISTS", both($0)[1]) })
            var found: [String] = []
            for (id, reply) in zip(page, records) where try reply.get().integer == 1 { found.append(id) }
            rivals += (found.isEmpty ? [page[0]] : found).map {
                Rival(id: $0, partition: partition, isRecord: !found.isEmpty)
            }
        }
        return rivals
    }

    private var pages: [[String]] {
        stride(from: 0, to: ids.count, by: Self.page).map { Array(ids[$0...].prefix(Self.page)) }
    }

    private func call(_ script: RedisScript, _ token: String, in partition: RedisClient) async throws(RedisError) {
        for page in pages {
            let arguments: [String] = [keys.on(partition).key(.reserved, kind.rawValue), token] + page
            try await partition.run(script, keys: [], arguments: arguments.map { RedisArgument($0) }, idempotent: true)
        }
    }

    private enum Call: String, ScriptParameter { case head, token }

    static let reserve: RedisScript = RedisScript(
        name: "reserve", names: Call.names(from: 1),
        contract: """
            Reserves ids.

            - ARGV: the beginning of the reservations' keys; the token; the ids.
            - Returns: nothing.
            """,
        """
        local now = tonumber(redis.call('TIME')[1])
        for at = $#arg.rest, #ARGV do
          -- Callers that keep trying must not keep the token of a dead one alive.
          redis.call('ZREMRANGEBYSCORE', $arg.head .. ARGV[at], '-inf', now)
          redis.call('ZADD', $arg.head .. ARGV[at], now + \(lifetime), $arg.token)
          redis.call('EXPIRE', $arg.head .. ARGV[at], \(lifetime))
        end
        """)

    static let release: RedisScript = RedisScript(
        name: "release", names: Call.names(from: 1),
        contract: """
            Gives reservations up.

            - ARGV: as for `reserve`.
            - Returns: nothing.
            """,
        "for at = $#arg.rest, #ARGV do redis.call('ZREM', $arg.head .. ARGV[at], $arg.token) end")
}
