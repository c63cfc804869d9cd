import Checkout
import Foundation
import HoldfastProcess

/// The environments of scripts/venv.sh that the usual tests need.
package enum PythonEnvironment: String {
    case python, rq

    package struct NotInstalled: Error, CustomStringConvertible { package let description: String }

    /// `make test` makes the environments beforehand, and plain `swift test` does not.
    package func install(unlessPresent program: String) async throws {
        if FileManager.default.isExecutableFile(atPath: program) { return }
        let script = Command(Checkout.root.appending(path: "scripts/venv.sh").path, [rawValue])
        guard await (try ChildProcess.start(script)).wait().isSuccess else {
            throw NotInstalled(description: "'scripts/venv.sh \(rawValue)' has failed")
        }
    }
}
