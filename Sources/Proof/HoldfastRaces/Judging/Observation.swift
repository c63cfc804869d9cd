/// The smallest piece of data that the search tells from others.
enum Datum: Sendable, Hashable {
    case key(ServerKey)
    case table(String)
}

/// What `observe` has asked the servers in one run.
struct Observation: Sendable {
    private(set) var data: Set<Datum> = []
    /// The Redis keys among them that it may also have written, such as the counter of a fencing token.
    private(set) var written: Set<Datum> = []
    private(set) var servers: Set<ServerRole> = []
    private(set) var isOpaque: Bool = false

    mutating func add(_ command: WireCommand, to server: ServerRole) {
        guard server != .lockNode else { return }
        data.formUnion(command.data(on: server))
        if server != .postgres, !command.isRead { written.formUnion(command.data(on: server)) }
        servers.insert(server)
        if command.isOpaque { isOpaque = true }
    }
}

extension WireCommand {
    func data(on server: ServerRole) -> [Datum] {
        keys.map { Datum.key(ServerKey(server: server, key: $0)) } + tables.map(Datum.table)
    }
}
