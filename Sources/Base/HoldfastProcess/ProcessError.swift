import Glibc

/// The error of starting, signalling or communicating with a process.
public enum ProcessError: Error, Sendable, Hashable, CustomStringConvertible {
    /// No directory of PATH has an executable file of that name.
    case executableNotFound(String, searched: [String])
    /// The file exists, but cannot be executed.
    case notExecutable(path: String, errno: Int32)
    /// The working directory cannot be entered.
    case directory(path: String, errno: Int32)
    /// The file for a standard stream cannot be opened.
    case stream(path: String, errno: Int32)
    /// An argument, a variable or a path contains a NUL byte, which cannot be passed to a process.
    case nulByte(String)
    /// The kernel refused the operation, for example because there are too many processes or descriptors.
    case system(operation: String, errno: Int32)
    /// The other end of the pipe was closed, or this end was.
    case closedPipe
    /// The process wrote more than `limit` bytes.
    case tooMuchOutput(limit: Int)

    public var description: String {
        switch self {
        case .executableNotFound(let name, let searched):
            searched.isEmpty
                ? "there is no executable '\(name)'"
                : "there is no executable '\(name)' in PATH (\(searched.joined(separator: ":")))"
        case .notExecutable(let path, let errno):
            // Linux blames the file for what is wrong with its first line.
            "'\(path)' cannot be executed: "
                + (([ENOENT, ENOEXEC].contains(errno) ? ScriptStart.problem(of: path) : nil) ?? Self.text(errno))
        case .directory(let path, let errno):
            "the working directory '\(path)' cannot be entered: \(Self.text(errno))"
        case .stream(let path, let errno):
            "'\(path)' cannot be opened as a standard stream: \(Self.text(errno))"
        case .nulByte(let text):
            "a NUL byte cannot be passed to a process: \(text.debugDescription)"
        case .system(let operation, let errno):
            "\(operation) failed: \(Self.text(errno))"
        case .closedPipe:
            "the pipe to the process is closed"
        case .tooMuchOutput(let limit):
            "the process wrote more than the limit of \(limit) bytes"
        }
    }

    static func text(_ errno: Int32) -> String { String(cString: strerror(errno)) }
}
