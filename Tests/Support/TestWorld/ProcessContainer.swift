import Foundation
public import HoldfastProcess

/// Runs a program as the first process of a PID namespace, as containers do.
public enum ProcessContainer {
    /// Of util-linux. A user who is not root needs a user namespace as well, which some systems forbid.
    private static let options =
        ["--pid", "--fork", "--mount-proc", "--kill-child"] + (geteuid() == 0 ? [] : ["--user", "--map-root-user"])

    /// Whether this machine and this user may do so.
    @Sendable public static func isAllowed() async throws -> Bool {
        var command = command("true")
        (command.output, command.error) = (.null, .null)
        return try await ChildProcess.start(command).wait().isSuccess
    }

    public static func command(_ program: String, _ arguments: [String] = []) -> Command {
        Command("unshare", options + [program] + arguments)
    }
}
