/// The way in which a process ended.
public enum ExitStatus: Sendable, Hashable, CustomStringConvertible {
    /// The process exited with this code, 0...255.
    case exited(Int32)
    /// This signal ended the process.
    case signalled(Int32)

    /// Whether the process exited with code 0.
    public var isSuccess: Bool { self == .exited(0) }

    public var description: String {
        switch self {
        case .exited(let code): "exit status \(code)"
        case .signalled(let signal): "ended by \(Signal(rawValue: signal))"
        }
    }
}
