/// A request of `holdfast verify` to the adapter of another lock library: one line of JSON on the adapter's standard
/// input.
///
/// There is one request at a time. The adapter answers each with one line that has the same `id`, and ends when its
/// standard input ends.
package struct AdapterRequest: Sendable, Hashable, Codable {
    package enum Operation: String, Sendable, Hashable, Codable {
        /// Asks which servers the library needs. It is the only request to its process.
        case describe
        /// The first request. `nodes` and `store` are the URLs of the servers.
        case open
        /// One attempt to acquire `lock` for `ttl_ms`. After a refusal the client sends another request. With a
        /// `lease`, it extends that lease instead; only an adapter that `extends` gets such a request.
        case acquire
        /// Releases the `lease` of `lock`.
        case release
        /// Reads the value of `register`. With a `token`, it also raises the register's fence.
        case read
        /// Sets `register` to `value`. With a `token`, it does so only if the register has seen no larger one.
        case write
        /// Removes `register`, after the last client has ended.
        case forget
    }

    package static let version = 1

    package var id: Int
    package var op: Operation
    /// The maximum time for the answer. After it, the adapter is killed.
    package var deadline: Int64
    package var version: Int?
    package var nodes: [String]?
    package var store: String?
    package var lock: String?
    package var ttl: Int64?
    package var lease: String?
    /// acquire: the library itself waits for the lock, at most for this time.
    package var wait: Int64?
    /// acquire: whether the lock is taken as a reader.
    package var shared: Bool?
    /// acquire: `lock` is a semaphore of this size.
    package var permits: Int?
    package var register: String?
    package var value: Int64?
    package var token: Int64?

    private enum CodingKeys: String, CodingKey {
        case id, op, nodes, store, lock, lease, shared, permits, register, value, token
        case version = "protocol"
        case deadline = "deadline_ms"
        case ttl = "ttl_ms"
        case wait = "wait_ms"
    }

    package init(_ op: Operation) {
        self.op = op
        id = 0
        deadline = 5000
    }
}

/// The response of an adapter: `ok` or `error`.
package struct AdapterReply: Sendable, Hashable, Codable {
    /// The result of an operation. The comment of each field names the operations that use it.
    package struct Answer: Sendable, Hashable, Codable {
        /// describe: the number of servers.
        package var nodes: Int?
        /// describe: `redis` or `postgresql`.
        package var server: String?
        /// open: the version of the protocol.
        package var version: Int?
        /// open: the library's name and version, for reports.
        package var library: String?
        /// open: whether the library issues fencing tokens and its registers check them.
        package var tokens: Bool?
        /// open: whether the library can extend a lease.
        package var extends: Bool?
        /// open: whether the library has a blocking acquisition.
        package var waits: Bool?
        /// open: whether readers can share a lock.
        package var shared: Bool?
        /// open: whether the library has semaphores.
        package var semaphores: Bool?
        /// open: whether a lock lasts as long as its holder's connection, instead of a lease.
        package var session: Bool?
        /// open: the longest lease that the library grants.
        package var longestLease: Int64?
        /// open: the shortest lease that the library grants. A fixed lease is both the shortest and the longest.
        package var shortestLease: Int64?
        /// open: whether two acquisitions in one process exclude each other, as those of two processes do.
        package var localRivals: Bool?
        /// acquire: the value that identifies the lease in the release.
        package var lease: String?
        /// acquire: the fencing token, if there is one.
        package var token: Int64?
        /// acquire: the time until which the holder may rely on the lease, by CLOCK_BOOTTIME. If it is missing, the
        /// lease is valid for `ttl_ms` from the request.
        package var until: Int64?
        /// read: the value; null before the first write.
        package var value: Int64?

        private enum CodingKeys: String, CodingKey {
            case nodes, server, library, tokens, extends, waits, shared, semaphores, session, lease, token, value
            case longestLease = "max_ttl_ms"
            case shortestLease = "min_ttl_ms"
            case localRivals = "local_rivals"
            case version = "protocol"
            case until = "until_ns"
        }

        package init() {}
    }

    package struct Failure: Error, Sendable, Hashable, Codable, CustomStringConvertible {
        package enum Kind: String, Sendable, Hashable, Codable {
            /// Another client holds the lock.
            case held
            /// Servers did not answer. It is unknown whether the operation happened.
            case unavailable
            /// The lease had already ended.
            case lost
            /// The register has seen a larger token. Nothing was changed.
            case stale
            /// The adapter cannot process this request.
            case invalid
            /// Any other error. It is unknown whether the operation happened.
            case failed
        }

        package var kind: Kind
        package var message: String

        package init(_ kind: Kind, _ message: String) {
            self.kind = kind
            self.message = message
        }

        package var description: String { "\(kind.rawValue): \(message)" }
    }

    package var id: Int
    package var ok: Answer?
    package var error: Failure?

    package init(id: Int, ok: Answer? = nil, error: Failure? = nil) {
        self.id = id
        self.ok = ok
        self.error = error
    }
}
