import ArgumentParser
import HoldfastJobs
import HoldfastPrograms

/// A file of cron entries, one a line, in the order of a crontab: the schedule first, then what `holdfast cron set`
/// takes.
///
///     CRON_TZ=Europe/Berlin
///     # minute hour day month weekday   name   queue   function   arguments and options
///     0 3 * * *   nightly   reports   tasks.build   2026 --retries 3
///     @every 15m  ping      default   tasks.ping    '"example.org"'
struct CronFile {
    private(set) var entries: [CronEntry] = []

    /// - Parameter path: `-` for standard input.
    /// - Throws: ``CommandFailure`` that names the line.
    init(path: String) throws {
        let text = try GivenFile.text(path)
        var zone = "UTC"
        var names: Set<String> = []
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            try Task.checkCancellation()
            // Files that were joined keep their byte-order marks.
            let line: Substring = line.trimmingPrefix("\u{FEFF}")
            do {
                if let named = line.trimmingPrefix(while: \.isWhitespace).wholeMatch(of: Self.zoneLine)?.output.1 {
                    zone = String(named)
                    _ = try CronSchedule("@daily", zone: zone)
                } else if let entry = try Self.entry(String(line), zone: zone) {
                    if !names.insert(entry.name).inserted {
                        throw CommandFailure("the name \(entry.name) occurs twice", code: .usage)
                    }
                    entries.append(entry)
                }
            } catch {
                throw CommandFailure("\(GivenFile.name(path)), line \(index + 1): \(Self.reason(error))", code: .usage)
            }
        }
    }

    private static var zoneLine: Regex<(Substring, Substring)> { /CRON_TZ\s*=\s*["']?([^"'\s]+)["']?\s*(?:#.*)?/ }

    /// - Returns: nil for a blank line or a comment.
    private static func entry(_ line: String, zone: String) throws -> CronEntry? {
        let words = try CommandWords.split(line, hasComments: true)
        if words.isEmpty { return nil }
        if words[0].contains("=") {
            let advice: String = words[0].hasPrefix("TZ=") ? "write CRON_\(words[0])" : "delete this line"
            throw CommandFailure("CRON_TZ=ZONE is the only variable of a cron file; \(advice)", code: .usage)
        }
        let length: Int = lengthOfSchedule(in: words)
        if length == 5, let part = words.prefix(6).first(where: { $0.contains(/^,|^-[^-]|[,-]$/) }) {
            throw CommandFailure("a space ends a field of the schedule: remove the one beside \(part)", code: .usage)
        }
        guard words.count >= length + 3 else {
            throw CommandFailure(
                "a schedule, a name, a queue and a function are needed, such as 0 3 * * * nightly reports tasks.build"
                    + (words[0].first == "@" && length > 2
                        ? "; a name such as \(words[length - 1]) counts as a part of the interval" : ""),
                code: .usage)
        }
        let field: Regex = /[*?](?:\/\d+)?|(?i:sun|mon|tue|wed|thu|fri|sat|[0-7]|20\d\d)(?:[-,\/]\w{1,4})*/
        let extra: Int = words[length...].prefix(2).prefix { $0.wholeMatch(of: field) != nil }.count
        if length == 5, extra > 0, words.dropFirst(7 + extra).first?.contains(/^[A-Za-z_]\w*\./) == true {
            throw CommandFailure(
                "a schedule has five fields: leave out the seconds and the year, and write lists with commas",
                code: .usage)
        }
        let schedule = words[..<length].joined(separator: " ")
        var arguments = [words[length], schedule] + words[(length + 1)...]
        if !arguments.contains(where: { $0 == "--zone" || $0.hasPrefix("--zone=") }) {
            arguments.insert(contentsOf: ["--zone", zone], at: arguments.firstIndex(of: "--") ?? arguments.count)
        }
        let whole = EnqueueCommand.protectingNumbers(in: ["cron", "set"] + arguments)
        let command: CronSet = try CronSet.parse(Array(whole.dropFirst(2)))
        if let doubt = GivenFunction.doubt(about: command.function) { throw CommandFailure(doubt, code: .usage) }
        guard command.connection.store == nil, command.connection.dir == nil else {
            throw CommandFailure("all entries go to one store: give --store or --dir to 'cron load'", code: .usage)
        }
        return try command.entry()
    }

    /// `@daily`, `@every 1h 30m`, five fields, or any of these in quotes.
    private static func lengthOfSchedule(in words: [String]) -> Int {
        if words[0].contains(" ") { return 1 }
        guard words[0].lowercased() == "@every" else { return words[0].first == "@" ? 1 : 5 }
        let longer: [Int] = (3...9).filter { $0 <= words.count }
        return longer.last { (try? CronSchedule(words[..<$0].joined(separator: " "), zone: "UTC")) != nil } ?? 2
    }

    private static func reason(_ error: any Error) -> String {
        switch error {
        case let error as CommandFailure: error.sentence
        case let error as JobsError: error.message
        default: CronSet.message(for: error)
        }
    }
}
