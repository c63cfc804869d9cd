import CProcess
import Glibc

/// A process to start, in the kernel's terms. Names, words and variables are bytes: few are not UTF-8, but a `String`
/// would turn those into others.
struct StartRequest: Sendable {
    /// The executable, found already.
    var path: [UInt8]
    /// The first is the name that the process sees.
    var words: [[UInt8]]
    /// `NAME=value`.
    var environment: [[UInt8]]
    /// Nil: this process's.
    var directory: String?
    /// For 0, 1 and 2; -1 is /dev/null.
    var streams: [Int32]
    var grouping = Command.Grouping.shared
    var keepsGroup: Bool = false
    var diesWithParent = true
    var leavesTerminal: Bool = false
    /// The input of a ``GroupGuard``'s shell; -1 for none.
    var groupGuard: Int32 = -1
    var supervision: cprocess_supervision?

    /// - Throws: `ProcessError.nulByte` for what no process can receive.
    func validate() throws(ProcessError) {
        for text in words + environment + [Array((directory ?? "").utf8)] where text.contains(0) {
            throw .nulByte(String(showing: text))
        }
    }

    /// Starts it from the process thread, see `ProcessThread`.
    ///
    /// - Throws: `ProcessError` when it does not run; nothing is left behind then.
    func start() async throws(ProcessError) -> cprocess_started {
        let started = await ProcessThread.shared.perform {
            let started = call()
            if started.failed == CPROCESS_STAGE_NONE {
                ProcessThread.shared.add(child: started.pid, keepsGroup: keepsGroup)
            }
            return started
        }
        guard started.failed == CPROCESS_STAGE_NONE else { throw failure(started) }
        return started
    }

    private func call() -> cprocess_started {
        Self.withCStrings(words) { words in
            Self.withCStrings(environment) { environment in
                Self.withCStrings([path, Array((directory ?? "").utf8)]) { names in
                    func call(_ supervision: UnsafePointer<cprocess_supervision>?) -> cprocess_started {
                        var request = cprocess_request(
                            path: names[0], arguments: words, environment: environment,
                            directory: directory == nil ? nil : names[1],
                            streams: (streams[0], streams[1], streams[2]), own_group: grouping == .ownGroup,
                            own_session: grouping == .ownSession, leaves_terminal: leavesTerminal,
                            dies_with_parent: diesWithParent, group_guard: groupGuard,
                            supervision: supervision)
                        return cprocess_start(&request)
                    }
                    guard let supervision else { return call(nil) }
                    return withUnsafePointer(to: supervision) { call($0) }
                }
            }
        }
    }

    private static func withCStrings<Value>(
        _ texts: [[UInt8]], _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> Value
    ) -> Value {
        var pointers: [UnsafeMutablePointer<CChar>?] = texts.map { $0.withCString { strdup($0) } }
        pointers.append(nil)
        defer { for pointer in pointers { free(pointer) } }
        return pointers.withUnsafeMutableBufferPointer { buffer in
            guard let start = buffer.baseAddress else { preconditionFailure("the list has its NULL at least") }
            return body(start)
        }
    }

    private func failure(_ started: cprocess_started) -> ProcessError {
        let path = String(showing: path)
        return switch started.failed {
        case CPROCESS_STAGE_EXECUTE: .notExecutable(path: path, errno: started.error)
        case CPROCESS_STAGE_DIRECTORY: .directory(path: directory ?? "", errno: started.error)
        case CPROCESS_STAGE_GROUP: .system(operation: "giving '\(path)' a process group", errno: started.error)
        case CPROCESS_STAGE_PARENT: .system(operation: "tying '\(path)' to this process", errno: started.error)
        case CPROCESS_STAGE_STREAMS: .system(operation: "opening the streams of '\(path)'", errno: started.error)
        default: .system(operation: "starting '\(path)'", errno: started.error)
        }
    }
}
