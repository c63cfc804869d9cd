/// The variables with Holdfast's own passwords and keys. A program that a worker starts does not inherit them, because
/// whoever may enqueue a job or prompt an agent could make it print them.
package enum WorkerSecrets {
    package static let gatewayToken: String = "HOLDFAST_GATEWAY_TOKEN"
    /// Lists the variables that programs get nevertheless, separated by commas.
    package static let passVariable: String = "HOLDFAST_PASS_ENV"
    /// Stands in for a URL with a password. Without any value, a program would turn to other servers.
    package static let placeholder: String = "withheld://"

    /// These are secret from a worker's own Python processes too.
    private static let unrelatedToJobs: Set<String> = ["HOLDFAST_WEBHOOK_SECRET", gatewayToken]
    private static let credentials: Set<String> = Set(
        ["STORE", "NODES", "SENTINEL", "TO"].flatMap {
            ["HOLDFAST_\($0)_PASSWORD_FILE", "HOLDFAST_\($0)_PASSWORD_COMMAND"]
        }
            + ["HOLDFAST_ENCRYPTION_KEYS", "HOLDFAST_TLS_CERT", "HOLDFAST_TLS_KEY"])
    private static let urls: [String] = ["HOLDFAST_STORE", "HOLDFAST_NODES", "HOLDFAST_ARCHIVE", "HOLDFAST_LIBRARY"]

    /// The environment of a program that a worker starts.
    package static func forProgram(adding variables: [String: String]) -> Command.Environment {
        let passed = passed
        let masked = urls.filter { name in
            let url = Environment.variable(name) ?? ""
            return !passed.contains(name) && url.contains(/:\/\/.*(@|password=)/.dotMatchesNewlines())
        }
        return .inheritBut(
            unrelatedToJobs.union(credentials).subtracting(passed),
            variables.merging(masked.map { ($0, placeholder) }) { given, _ in given })
    }

    /// The environment of a worker's Python process, which is a client of the worker's servers.
    package static func forPython(adding variables: [String: String]) -> Command.Environment {
        .inheritBut(unrelatedToJobs.subtracting(passed), variables)
    }

    private static var passed: Set<String> {
        Set((GivenVariable.text(passVariable) ?? "").split { $0 == "," || $0.isWhitespace }.map(String.init))
    }
}
