import ArgumentParser
import HoldfastHistory

/// The option of all commands that must test a list of cases before they pass.
struct PartialOption: ParsableArguments {
    @Flag(help: "Pass although some cases were not tested. The last line then states the share.")
    var acceptPartial: Bool = false
}

extension Conclusion {
    /// Ends the command with the verdict's exit status, unless the test has passed.
    func exit() throws {
        if verdict != .valid { throw ArgumentParser.ExitCode(verdict.exitStatus) }
    }
}

/// Runs a command that ends with a verdict, whose exit status 1 means that a guarantee was violated, and nothing else:
/// a run that failed has shown nothing.
func judging(_ body: () async throws -> Void) async throws {
    do { try await body() } catch let verdict as ArgumentParser.ExitCode { throw verdict } catch {
        let ending = Ending.of(error)
        guard ending.code == .failed, let complaint = ending.complaint else { throw error }
        throw CommandFailure(String(complaint.trimmingPrefix("holdfast: ")), code: .undecided)
    }
}
