import HoldfastRedis

/// Where a move has taken the locks. A majority of the old nodes records it before the new ones begin, and so does the
/// store. Each records only one, so no second cluster gets the same locks. `docs/model/successor.pml` checks that.
struct Successor: Sendable, Hashable {
    /// The id of a cluster, or ``ChoiceWord/store``.
    let id: String
    /// The addresses of its nodes.
    let servers: String

    init(id: String, servers: String) {
        self.id = id
        self.servers = servers
    }

    /// Reads ``text``.
    init(text: String) {
        id = String(text.prefix { $0 != " " })
        servers = String(text.dropFirst(id.count + 1))
    }

    var text: String { "\(id) \(servers)" }

    var isStore: Bool { id == ChoiceWord.store.rawValue }

    var addresses: [RedisAddress] { servers.split(separator: ", ").map(RedisAddress.init(described:)) }

    /// Why a move to other nodes is refused.
    var refusal: LockError {
        if isStore {
            return .invalid(
                "an earlier move has taken the locks to the store. Run that move again if it was interrupted, and "
                    + "then move without --from. Nothing was changed")
        }
        return .invalid(
            "an earlier move has taken the locks to \(servers). Run that move again if it was interrupted, and then "
                + "name these nodes in --from. If they will never run again, stop them, and add --old-nodes-are-gone")
    }

    /// Records it in the hash `key`, if the hash's `field` has this `value`.
    /// - Parameter overruled: The ids of earlier successors that it replaces.
    /// - Returns: Whether it is recorded.
    func record(
        in key: RedisArgument, of client: RedisClient, if field: String, is value: String, overruled: Set<String>
    ) async throws(RedisError) -> Bool {
        let arguments = LockScripts.NameSuccessor.arguments {
            switch $0 {
            case .field: RedisArgument(field)
            case .value: RedisArgument(value)
            case .successor: RedisArgument(text)
            }
        }
        let replaceable = (overruled.sorted() + [id]).map { RedisArgument($0) }
        return try await client.run(LockScripts.nameSuccessor, keys: [key], arguments: arguments + replaceable)
            .integer == 1
    }
}

extension RedisAddress {
    /// Reads a `description`.
    fileprivate init(described text: Substring) {
        guard !text.contains("/"), let colon = text.lastIndex(of: ":"), let port = Int(text[colon...].dropFirst())
        else {
            self = .unix(path: String(text))
            return
        }
        self = .tcp(host: text[..<colon].filter { $0 != "[" && $0 != "]" }, port: port)
    }
}
