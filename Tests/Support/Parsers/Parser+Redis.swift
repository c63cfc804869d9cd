@testable import HoldfastJobs
@testable import HoldfastRedis

extension Parser {
    static let redis = [
        Parser("replies", ["*2\r\n$1\r\na\r\n:-1\r\n+OK\r\n-ERR no\r\n$-1\r\n*-1\r\n"], replies),
        Parser("commands", ["SET key a\r\nb  PX 1000"], command),
        Parser(
            "server-info",
            ["# Server\r\nredis_version:7.0.15\r\nredis_mode:standalone\r\nrun_id:4f\r\nuptime_in_seconds:9\r\n"]
        ) { bytes in
            _ = ServerInfo(info: String(decoding: bytes, as: UTF8.self))?.isOlder(than: "6.2")
            return nil
        },
        Parser(
            "redis-url",
            [
                "rediss://user:p%40ss@[::1]:6379/2?client_name=a&eviction=never", "unix:///run/redis.sock?db=3",
                "redis://localhost?socket_timeout=1.5&health_check_interval=30",
            ]
        ) { bytes in
            _ = try RedisConfiguration(url: String(decoding: bytes, as: UTF8.self))
            return nil
        },
    ]

    private static func replies(_ bytes: [UInt8]) -> String? {
        differs(bytes) { pieces in
            var decoder = ReplyDecoder(maximumReplyBytes: 1 << 16)
            var replies: [RedisReply] = []
            for piece in pieces {
                do { try piece.withUnsafeBytes { try decoder.feed($0) { replies.append($0.materialized()) } } } catch {
                    return (replies.map { "\($0)" } + ["broken"])
                }
            }
            for reply in replies { _ = HashFields.read(reply) }
            return replies.map { "\($0)" }
        }
    }

    /// hiredis reads the same arguments from a command that we have encoded. Spaces separate them in the input.
    private static func command(_ bytes: [UInt8]) -> String? {
        let arguments = bytes.split(separator: 32, omittingEmptySubsequences: false).map(Array.init)
        var decoder = ReplyDecoder(maximumReplyBytes: 1 << 24)
        var read: [[[UInt8]]?] = []
        try? RedisCommand("ECHO", arguments: arguments.map { RedisArgument($0) }).encoded.withUnsafeBytes {
            try decoder.feed($0) { read.append($0.materialized().array?.compactMap(\.bytes)) }
        }
        return changes([[Array("ECHO".utf8)] + arguments], read)
    }
}
