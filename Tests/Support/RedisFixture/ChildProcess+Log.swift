import Foundation
public import HoldfastProcess
import TestWorld

extension ChildProcess {
    /// Waits until the process has written a text into its log, so many times in all.
    public func untilItWrites(_ text: String, count: Int = 1, into log: String) async throws {
        func written() -> String { (try? String(contentsOfFile: log, encoding: .utf8)) ?? "" }
        func isReady() -> Bool { written().components(separatedBy: text).count > count }
        try await eventually { isReady() || !isRunning }
        guard isReady() else { throw FixtureError(description: "the program has ended: \(written())") }
    }
}
