import Foundation
import HoldfastRuntime
@testable import HoldfastAgents
@testable import HoldfastJobs

extension Parser {
    static let jobs = [
        Parser("call", [#"["tasks.add", null, [1, "x", [2.5]], {"b": null}]"#, #"["f", null, [], {}]"#], call),
        Parser(
            "job", bytes: [job, compressedJob, result].map { fields in Array(fields.joined(separator: [10])) }, record),
        Parser(
            "cron",
            [
                "*/5 8-17 1,15 * mon-fri", "@every 15m", "0 0 29 feb *", "5/20 * * * sun", "59 22-2 L,15W * ?",
                "0 0 * * fri#2,L1",
            ], cron),
        Parser(
            "cron-entry",
            [
                #"{"schedule":"0 3 * * *","zone":"Europe/Vienna","queue":"q","placement":"{}","#
                    + #""fields":[["data","[\"f\",null,[],{}]"],["description","f()"]]}"#
            ]
        ) { bytes in
            let json = String(decoding: bytes, as: UTF8.self)
            _ = try StoredCronEntry(name: "a", json: json, due: nil)
            return nil
        },
        Parser("zone-file", bytes: [zoneFile]) { bytes in
            guard let rules = ZoneRules(file: bytes) else { return nil }
            let time: Int64 = 1_800_000_000
            _ = rules.offset(at: time)
            return rules.nextChange(after: time) ?? .max > time ? nil : "the next change is in the past"
        },
        Parser("stack-trace", ["  | Traceback (most recent call last):\n  | A: b", "Error: a\n at b\n}\nNode.js v20"]) {
            _ = StackTrace(String(decoding: $0, as: UTF8.self)).reason
            return nil
        },
        Parser(
            "worker-command",
            [#"{"command": "stop-job", "job_id": "a"}"#, #"{"command": "shutdown", "created_at": "now"}"#]
        ) { bytes in
            guard let command = RemoteCommand(bytes) else { return nil }
            return changes(command, RemoteCommand(command.encoded))
        },
    ]

    /// Two parts with one offset each, and a yearly rule.
    private static var zoneFile: [UInt8] {
        var part = Array("TZif2".utf8) + [UInt8](repeating: 0, count: 31)
        part += [0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 14, 16, 0, 0, 0]
        return part + part + Array("\nCET-1CEST,M3.5.0,M10.5.0/3\n".utf8)
    }

    private static let job: [[UInt8]] = [
        "status=finished", "origin=q", #"data=["f", null, [], {}]"#, "created_at=2026-01-01T00:00:00.000000Z",
        "timeout=180", #"meta={"progress": 0.5}"#, "retries_left=3", "retry_intervals=[1, 2]", "hf_token=4",
        #"dependency_ids=["a", "b"]"#, "group_id=g", "hf_rate_interval=0.5", "hf_rate_burst=2",
        "rate_limit_key=k", "rate_limit_concurrency=2", "result_ttl=500", "failure_ttl=-1", "repeats_left=1",
    ].map { Array($0.utf8) }
    /// As RQ stores longer calls.
    private static let compressedJob = [
        Array("origin=q".utf8), Array("data=".utf8) + Zlib.deflate(Array(#"["f", null, ["long"], {}]"#.utf8)),
    ]
    private static let result = [
        "type=1", "created_at=2026-01-01T00:00:00.000000Z", "return_value=IjEi",
        "exc_string=\(JobResult.encode(failure: "ValueError: no"))",
    ].map { Array($0.utf8) }

    /// What a producer may have written as a job's call.
    private static func call(_ bytes: [UInt8]) throws -> String? {
        let payload = try JobPayload(field: bytes)
        _ = (payload.summary, JSONParts.elements(payload.json[...]))
        let name = try payload.function()
        guard let plain = PlainCall(payload.json) else { return nil }
        return name == plain.function && isJSON(payload.json) ? nil : "a plain call that Foundation does not read"
    }

    /// A hash of RQ, with a field a line.
    private static func record(_ bytes: [UInt8]) throws -> String? {
        var fields: [String: [UInt8]] = [:]
        for line in bytes.split(separator: 10) {
            let halves = line.split(separator: 61, maxSplits: 1)
            if halves.count == 2 { fields[String(decoding: halves[0], as: UTF8.self)] = Array(halves[1]) }
        }
        if fields["type"] == nil {
            let record = try JobRecord(id: JobID(unchecked: "a"), fields: fields)
            _ = (record.progress, record.resultTTL?.seconds, try record.payload().summary)
        } else {
            let result = try JobResult(jobID: JobID(unchecked: "a"), entry: "1-1", fields: fields)
            _ = (try result.value(as: JSONValue.self), result.reason)
        }
        return nil
    }

    /// Each next time is later than the one before.
    private static func cron(_ bytes: [UInt8]) throws -> String? {
        let schedule = try CronSchedule(String(decoding: bytes, as: UTF8.self), zone: "Europe/Vienna")
        var time = WallTime(microseconds: 1_774_000_000_000_000)
        for _ in 0..<4 {
            guard let next = schedule.next(after: time) else { return nil }
            if next <= time { return "\(next) follows \(time)" }
            time = next
        }
        return changes(schedule, try? CronSchedule(schedule.description, zone: schedule.zone))
    }
}
