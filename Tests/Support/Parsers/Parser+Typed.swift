import HoldfastAgents
@testable import HoldfastCommands
import HoldfastConnection
@testable import HoldfastJobs
@testable import HoldfastPrograms
import HoldfastRuntime
import HoldfastValues

extension Parser {
    /// What people type as arguments.
    static let typed = [
        Parser("command", [#"a 'b c' "d\"" e\ f"#]) { bytes in
            _ = try CommandWords.split(String(decoding: bytes, as: UTF8.self))
            return nil
        },
        Parser("time", ["1h30m", "2026-12-24T18:00:00.123456Z", "2026-12-24T18:00+01:00", "1790000000.5"], time),
        Parser("nodes", ["redis://a:1,redis://:x,y@b:2, c:3"]) { bytes in
            _ = NodeList(String(decoding: bytes, as: UTF8.self)).urls
            return nil
        },
        Parser(
            "cron-file",
            [
                "CRON_TZ=Europe/Berlin\n# comment\n0 3 * * * nightly reports tasks.build 2026 --retries 3\n"
                    + "@every 15m ping default tasks.ping '\"example.org\"'\n"
            ]
        ) { bytes in
            try ScratchFile.with(bytes) { path in _ = try CronFile(path: path) }
            return nil
        },
    ]

    private static func time(_ bytes: [UInt8]) -> String? {
        guard let text = try? String(given: bytes) else { return nil }
        _ = (Duration(written: text), RQTime.parseSeconds(text), WallTime(rfc3339: text))
        return RQTime.parse(text).flatMap { changes($0, RQTime.parse(RQTime.format($0))) }
    }
}
