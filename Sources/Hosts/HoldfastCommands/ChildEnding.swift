import ArgumentParser
import Glibc
import HoldfastProcess

/// Ends a command that runs the user's own command, with the exit status that a shell would give for that one.
func endLikeChild(_ runChild: () async throws -> HoldfastProcess.ExitStatus) async throws {
    let status: HoldfastProcess.ExitStatus
    do { status = try await runChild() } catch let error as ProcessError {
        let code: ExitCode =
            switch error {
            case .executableNotFound: .commandNotFound
            case .notExecutable: .notExecutable
            default: .failed
            }
        throw CommandFailure("\(error)", code: code)
    }
    switch status {
    case .exited(0): return
    case .exited(let code): throw ArgumentParser.ExitCode(code)
    case .signalled(SIGINT) where LeasedProcess.sharesTerminal: throw EndedBySignal(signal: .interrupt)
    case .signalled(let signal): throw ArgumentParser.ExitCode(128 + signal)
    }
}
