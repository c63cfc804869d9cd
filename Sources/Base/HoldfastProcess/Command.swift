/// A program to run, with its arguments and settings.
public struct Command: Sendable, Hashable {
    /// The connection of a standard stream of the child.
    public enum Stream: Sendable, Hashable {
        /// No connection: reads reach the end immediately, and written data is discarded.
        case null
        /// The stream of the parent.
        case inherit
        /// A file, opened for reading (standard input) or for appending, created with mode 0600 when missing.
        case file(String)
        /// A pipe to the parent: `ChildProcess.input`, `.output`, `.error`.
        case pipe
    }

    /// The process group or session of the child. It decides which signals of a terminal reach the child.
    public enum Grouping: Sendable, Hashable {
        /// The parent's group: control-C also reaches the child.
        case shared
        /// A group of its own, which `ChildProcess.killGroup` can end as a whole.
        case ownGroup
        /// A session of its own, without a terminal, for processes that outlive the parent.
        case ownSession
    }

    /// The environment variables of the child.
    public enum Environment: Sendable, Hashable {
        case inherit
        /// The parent's variables, and these in addition.
        case inheritAnd([String: String])
        /// The parent's variables without those of the set, and the others in addition.
        case inheritBut(Set<String>, [String: String])
        case only([String: String])
    }

    /// The name of the program, which is searched in PATH, or a path if it contains a slash.
    public var executable: String
    /// The arguments, without the program's name.
    public var arguments: [String]
    public var environment: Environment = .inherit
    /// The working directory; nil for the parent's.
    public var directory: String?
    public var input: Stream = .null
    public var output: Stream = .inherit
    public var error: Stream = .inherit
    public var grouping: Grouping = .shared
    /// Whether the numbers of the child and its group stay reserved after its end, until `ChildProcess.releaseGroup()`.
    /// Then `killGroup` also reaches processes that the child left behind in its group.
    public var keepsGroup = false
    /// Whether the child gets SIGKILL as soon as this process ends, for whatever reason.
    public var diesWithParent = true
    /// Whether the child cannot open `/dev/tty`. A question for a password then fails at once; in a background group it
    /// would hang. A session of its own does the same, but its leader may not call setpgid(2), as some programs do.
    package var leavesTerminal: Bool = false

    public init(_ executable: String, _ arguments: [String] = []) {
        self.executable = executable
        self.arguments = arguments
    }
}
