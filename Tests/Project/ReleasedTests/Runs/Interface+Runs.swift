import HoldfastAgents
import HoldfastRedis

extension Interface {
    /// The form in which a sample's runs are stored: the fields of runs and threads, and of each kind of journal entry.
    /// Clients of the gateway and receivers of webhooks get the fields of entries too.
    init(runsOf sample: Sample) async throws {
        for id in sample.memo.runs ?? [] {
            try await add(fieldsOf: "rq:hf:run:\(id)", at: "run", sample.store)
            let journal = try await sample.store.send(
                RedisCommand("XRANGE", RedisArgument("rq:hf:journal:\(id)"), "-", "+"))
            for entry in journal.array ?? [] {
                let fields = Self.pairs(entry.array?.last)
                add(fields.keys, at: "entry")
                add(Self.fields(of: try JSONValue(text: fields["data"] ?? "")), at: "entry \(fields["kind"] ?? "")")
            }
        }
        let thread = try await add(fieldsOf: "rq:hf:thread:chat", at: "thread", sample.store)
        add(Self.fields(of: try JSONValue(text: thread["memory"] ?? ""), "memory"), at: "thread")
    }

    @discardableResult
    private mutating func add(
        fieldsOf key: String, at place: String, _ store: RedisClient
    ) async throws -> [String: String] {
        let fields = Self.pairs(try await store.send(RedisCommand("HGETALL", RedisArgument(key))))
        add(fields.keys.map { $0.replacing(/[0-9]+/, with: "N") }, at: place)
        return fields
    }

    private static func pairs(_ reply: RedisReply?) -> [String: String] {
        let texts = (reply?.array ?? []).map { $0.text ?? "" }
        return Dictionary(stride(from: 1, to: texts.count, by: 2).map { (texts[$0 - 1], texts[$0]) }) { $1 }
    }
}
