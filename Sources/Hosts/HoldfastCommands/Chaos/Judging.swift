import ArgumentParser

/// Runs a command that ends with a verdict, whose exit status 1 means that a guarantee was violated, and nothing else:
/// a run that failed has shown nothing.
func judging(_ body: () async throws -> Void) async throws {
    do { try await body() } catch let verdict as ArgumentParser.ExitCode { throw verdict } catch {
        let ending = Ending.of(error)
        guard ending.code == .failed, let complaint = ending.complaint else { throw error }
        throw CommandFailure(String(complaint.trimmingPrefix("holdfast: ")), code: .undecided)
    }
}
