import Checkout
import Foundation
import HoldfastProcess
import Synchronization

/// The environments of scripts/venv.sh that the usual tests need.
package enum PythonEnvironment: String, Sendable {
    case python, rq

    package struct NotInstalled: Error, CustomStringConvertible { package let description: String }

    private static let installations = Mutex<[Self: Task<Void, any Error>]>([:])

    /// `make test` makes the environments beforehand, and plain `swift test` does not.
    package func install(unlessPresent program: String) async throws {
        // Python is there before its packages are, so tests that run side by side wait for the same installation.
        let installation = Self.installations.withLock { installations in
            if installations[self] == nil, !FileManager.default.isExecutableFile(atPath: program) {
                installations[self] = Task { try await install() }
            }
            return installations[self]
        }
        try await installation?.value
    }

    private func install() async throws {
        let script = Command(Checkout.root.appending(path: "scripts/venv.sh").path, [rawValue])
        guard await (try ChildProcess.start(script)).wait().isSuccess else {
            throw NotInstalled(description: "'scripts/venv.sh \(rawValue)' has failed")
        }
    }
}
