import HoldfastAgents
import HoldfastMCP
import HoldfastRuntime
import Synchronization

/// The sessions with MCP servers that the runs of this process have. A session has state, such as the page of a
/// browser, so it belongs to one thread, or to one run without a thread.
final class ToolSessions: Sendable {
    /// Sessions with equal addresses differ only in their owners.
    struct Address: Sendable, Hashable {
        var words: [String]
        var variables: [String: String]
        var headers: [String: String]
        var directory: String
        var timeLimit: Duration?
    }

    enum Owner: Sendable, Hashable {
        /// The session has only listed its tools. The next owner without a session takes it.
        case nobody
        /// The one session of a shared server. It stays open.
        case everybody
        /// The runs whose context gives equal headers to a shared server. It is closed like that of a thread.
        case equalHeaders
        case thread(String, context: [String: String])
        case run(String)

        init(_ call: ToolContext) {
            self = call.thread.map { .thread($0, context: call.values.values) } ?? .run(call.runID)
        }
    }

    /// All sessions are in use.
    struct Full: Error {}

    private struct Key: Hashable {
        let address: Address
        let owner: Owner
    }

    private struct Session {
        let client: MCPClient
        var lastUse: Instant
    }

    private struct State {
        var sessions: [Key: Session] = [:]
        /// How many tasks use each client now.
        var users: [ObjectIdentifier: Int] = [:]
    }

    private static let longestIdle: Duration = .seconds(15 * 60)

    private let limit: Int
    private let state: Mutex<State> = Mutex(State())

    /// - Parameter limit: At this many sessions, the one that has been idle for the longest time is closed.
    init(limit: Int = 64) { self.limit = limit }

    /// - Throws: ``Full``, and what `body` throws.
    func withClient<Value>(
        _ address: Address, of owner: Owner, _ runtime: any Runtime, _ body: (MCPClient) async throws -> Value
    ) async throws -> Value {
        let key: Key = Key(address: address, owner: owner)
        let (client, closed): (MCPClient?, [MCPClient]) = state.withLock { take(key, &$0, runtime) }
        for old in closed { await old.close() }
        guard let client else { throw Full() }
        defer {
            state.withLock { state in
                let users: Int = (state.users[ObjectIdentifier(client)] ?? 1) - 1
                state.users[ObjectIdentifier(client)] = users > 0 ? users : nil
                state.sessions[key]?.lastUse = runtime.now
            }
        }
        return try await body(client)
    }

    /// Closes the sessions of a run that has ended.
    func close(run: String) async {
        let closed: [MCPClient] = state.withLock { state in
            state.sessions.keys.filter { $0.owner == .run(run) }.compactMap { key in
                // Another run may still read the list of tools. A client that is dropped ends its server too.
                state.sessions.removeValue(forKey: key).map(\.client)
            }.filter { state.users[ObjectIdentifier($0)] == nil }
        }
        for client in closed { await client.close() }
    }

    private func take(_ key: Key, _ state: inout State, _ runtime: any Runtime) -> (MCPClient?, closed: [MCPClient]) {
        var session: Session? = state.sessions.removeValue(forKey: key)
        if session == nil, key.owner != .everybody {
            session = state.sessions.removeValue(forKey: Key(address: key.address, owner: .nobody))
        }
        let idle: [(key: Key, value: Session)] = state.sessions
            .filter { $0.key.owner != .everybody && state.users[ObjectIdentifier($0.value.client)] == nil }
            .sorted { $0.value.lastUse < $1.value.lastUse }
        var closed: [MCPClient] = []
        for (key, old) in idle
        where state.sessions.count >= limit || old.lastUse.duration(to: runtime.now) > Self.longestIdle {
            state.sessions[key] = nil
            closed.append(old.client)
        }
        // A run cannot begin without the list of tools, and all runs share the session that reads it.
        let readsList: Bool = [.nobody, .everybody, .equalHeaders].contains(key.owner)
        guard session != nil || state.sessions.count < limit || readsList else { return (nil, closed) }
        let client: MCPClient = session?.client ?? Self.client(key.address, runtime)
        state.sessions[key] = Session(client: client, lastUse: runtime.now)
        state.users[ObjectIdentifier(client), default: 0] += 1
        return (client, closed)
    }

    private static func client(_ address: Address, _ runtime: any Runtime) -> MCPClient {
        var limits: MCPLimits = MCPLimits()
        // The journal keeps this much, and the model can read all of it.
        limits.result = 1 << 20
        if let limit = address.timeLimit { limits.call = limit } else { limits.callWithProgress = .seconds(3600) }
        if let url = address.words.first, address.words.count == 1, url.contains("://") {
            return MCPClient(url: url, headers: address.headers, limits: limits, runtime: runtime)
        }
        return MCPClient(
            command: address.words, environment: address.variables, directory: address.directory, limits: limits,
            runtime: runtime)
    }
}
