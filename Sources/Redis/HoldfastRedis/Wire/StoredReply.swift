import CHiredis

/// A copy of a reply that outlives the connection's buffer, and can be read through a cursor again.
struct StoredReply {
    private let tokens: [hf_token]
    private let bytes: [UInt8]

    init(_ cursor: ReplyCursor) {
        var (count, missing, end): (Int, Int, Int) = (0, 1, 0)
        while missing > 0 {
            let part: ReplyCursor = ReplyCursor(tokens: cursor.tokens + count, bytes: cursor.bytes)
            switch part.kind {
            case .array: missing += Int(part.value)
            case .string, .status, .error: end = max(end, Int(part.value) + Int(part.tokens.pointee.length))
            case .integer, .null: break
            }
            missing -= 1
            count += 1
        }
        tokens = Array(UnsafeBufferPointer(start: cursor.tokens, count: count))
        bytes = Array(UnsafeBufferPointer(start: cursor.bytes, count: end))
    }

    func withCursor(_ body: (ReplyCursor) -> Void) {
        tokens.withUnsafeBufferPointer { tokens in
            guard let first = tokens.baseAddress else { preconditionFailure("a reply has at least one token") }
            bytes.withUnsafeBufferPointer { body(ReplyCursor(tokens: first, bytes: $0.baseAddress)) }
        }
    }
}
