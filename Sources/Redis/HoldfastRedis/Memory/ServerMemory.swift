/// The memory figures in a server's `INFO`.
package struct ServerMemory: Sendable, Hashable {
    /// The `maxmemory-policy` under which the server deletes keys at its limit; nil if it never does, or does not tell.
    package let evictionPolicy: String?
    private let used: Int64
    private let limit: Int64

    package init(fields: [String: String]) {
        used = fields["used_memory"].flatMap { Int64($0) } ?? 0
        limit = fields["maxmemory"].flatMap { Int64($0) } ?? 0
        let policy: String? = fields["maxmemory_policy"]
        evictionPolicy = limit > 0 && policy != "noeviction" ? policy : nil
    }

    /// Whether it refuses writes for lack of memory. A write's own buffers count, so that begins just below the limit.
    package var isFull: Bool { limit > 0 && used >= limit / 100 * 98 && evictionPolicy == nil }

    /// The used share of the limit. Nil without a limit.
    package var usedShare: Double? { limit > 0 ? Double(used) / Double(limit) : nil }
}
