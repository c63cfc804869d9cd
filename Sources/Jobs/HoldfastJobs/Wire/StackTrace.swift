/// The text of a failure, as Python's workers and programs in other languages write it.
struct StackTrace {
    private let lines: [Substring]

    init(_ text: String) {
        var lines = text.split(whereSeparator: \.isNewline).filter { !$0.allSatisfy(\.isWhitespace) }
        if lines.last?.hasPrefix("Node.js v") == true { lines.removeLast() }
        // grep writes its usage between the error and the hint. Without a hint, the usage is the error.
        var isAboveHint: Bool = false
        while lines.count > 1, !lines[lines.count - 2].contains("the program "), let last = lines.last,
            last.isClosingHint || isAboveHint && last.hasPrefix("Usage: ")
        {
            isAboveHint = lines.removeLast().contains("--help")
        }
        self.lines = Self.withoutIgnored(lines)
    }

    /// Python reports errors in finalizers with a trace of their own, and goes on.
    private static func withoutIgnored(_ lines: [Substring]) -> [Substring] {
        var isIgnored: Bool = false
        let kept: [Substring] = lines.filter { line in
            if line.hasPrefix("Exception ignored ") {
                isIgnored = true
                return false
            }
            defer { if !line.isIndented, !line.hasPrefix("Traceback ") { isIgnored = false } }
            return !isIgnored
        }
        return kept.isEmpty ? lines : kept
    }

    /// The line that names the error.
    var reason: String {
        let error: String = String(ofPython ?? ofPanic ?? aboveCalls ?? lastWords ?? "")
        // The last words of a program that was killed may have nothing to do with it.
        return isOfProgram && lines[0].contains(" was ended by ") ? "\(lines[0]) \(error)" : error
    }

    /// A program's indented line continues the one above it, as the hints of PostgreSQL's tools do.
    private var lastWords: Substring? {
        guard isOfProgram, let last = lines.last, last.isIndented,
            let head = lines.dropFirst().last(where: { !$0.isIndented })
        else { return lines.last }
        return "\(head) … \(last.drop(while: \.isWhitespace))"
    }

    private var isOfProgram: Bool { lines.count > 1 && lines[0].contains("the program ") }

    /// The first line after the last list of calls. Messages can have more lines, which end with hints.
    private var ofPython: Substring? {
        let start = lines.lastIndex {
            $0.unboxed.trimmingPrefix("Exception Group ").hasPrefix("Traceback (most recent")
        }
        guard let start else { return nil }
        let isBoxed = lines[start].isIndented
        let below: ArraySlice<Substring> = lines[(start + 1)...].map { isBoxed ? $0.unboxed : $0 }.drop {
            $0.isIndented
        }
        guard let error = below.first else { return nil }
        if error.wholeMatch(of: /[\w.]+: ?/) != nil, let message = below.dropFirst().first {
            return "\(error.prefix { $0 != " " }) \(message.drop(while: \.isWhitespace))"
        }
        // A program may have logged this error, and ended for another reason.
        if isOfProgram, !isBoxed, below.count > 1, let last = below.last, !last.isIndented {
            return "\(error) … \(last)"
        }
        return error
    }

    /// Go names the error first, and Rust below its place in the source.
    private var ofPanic: Substring? {
        lines.first { $0.hasPrefix("panic: ") }
            ?? lines.drop { !($0.contains(" panicked at ") && $0.hasSuffix(":")) }.dropFirst().first
    }

    /// JavaScript, Java, .NET and Ruby list the calls below the error. Java's last list is that of the root cause.
    private var aboveCalls: Substring? {
        guard let call = lines.lastIndex(where: \.isCall), lines[call...].allSatisfy({ $0.isIndented || $0 == "}" }),
            let end = lines[..<call].lastIndex(where: { !$0.isIndented })
        else { return nil }
        let above = lines[...end].reversed().prefix { !$0.isCall }
        return above.first { !$0.isIndented && ($0.contains("Error") || $0.contains("Exception")) } ?? lines[end]
    }
}

extension Substring {
    fileprivate var isIndented: Bool { first?.isWhitespace == true }

    /// What Node.js and the usual Unix tools write below an error, and the end of a colour.
    fileprivate var isClosingHint: Bool {
        starts(with: /\(Use `node --trace-|(?i:(\S+: )*try .*--help.* for more info)|tar: Error is not rec|\x1B\[0?m$/)
    }

    fileprivate var isCall: Bool {
        isIndented && ["at ", "from "].contains(where: drop(while: \.isWhitespace).hasPrefix)
    }

    /// Python draws boxes around the errors of an exception group.
    fileprivate var unboxed: Substring {
        let text = drop { $0 == " " }
        return text.hasPrefix("| ") || text.hasPrefix("+ ") ? text.dropFirst(2) : self
    }
}
