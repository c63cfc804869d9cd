import CProcess
import Glibc

/// A signal by its number.
public struct Signal: RawRepresentable, Sendable, Hashable, CustomStringConvertible {
    public let rawValue: Int32

    public init(rawValue: Int32) { self.rawValue = rawValue }

    /// SIGTERM: asks a process to end.
    public static let terminate = Signal(rawValue: SIGTERM)
    /// SIGKILL: ends a process immediately. It cannot be handled.
    public static let kill = Signal(rawValue: SIGKILL)
    /// SIGINT: sent by a terminal for control-C.
    public static let interrupt = Signal(rawValue: SIGINT)
    /// SIGHUP: sent by a terminal when it is closed.
    public static let hangUp = Signal(rawValue: SIGHUP)
    /// SIGQUIT: sent by a terminal for control-backslash.
    public static let quit = Signal(rawValue: SIGQUIT)
    /// SIGSTOP: suspends a process. It cannot be handled.
    public static let stop = Signal(rawValue: SIGSTOP)
    /// SIGCONT: resumes a process after `stop`.
    public static let resume = Signal(rawValue: SIGCONT)

    /// Whether this process was started with the signal ignored, as by nohup(1).
    public var wasIgnored: Bool { cprocess_was_ignored(rawValue) }

    /// Whether a terminal, and not a program, has sent the signal while a ``SignalHandler`` caught it.
    package var wasTyped: Bool { cprocess_was_typed(rawValue) }

    /// Ends this process by the signal, even if the process has handled or ignored the signal until now.
    public func endThisProcess() -> Never { cprocess_end_by(rawValue) }

    public var description: String {
        switch rawValue {
        case SIGTERM: "SIGTERM"
        case SIGKILL: "SIGKILL"
        case SIGINT: "SIGINT"
        case SIGSTOP: "SIGSTOP"
        case SIGCONT: "SIGCONT"
        case SIGHUP: "SIGHUP"
        case SIGQUIT: "SIGQUIT"
        case SIGSEGV: "SIGSEGV"
        case SIGABRT: "SIGABRT"
        case SIGPIPE: "SIGPIPE"
        case SIGILL: "SIGILL"
        case SIGBUS: "SIGBUS"
        case SIGTRAP: "SIGTRAP"
        default: "signal \(rawValue)"
        }
    }
}
