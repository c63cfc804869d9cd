import HoldfastConnection
import Synchronization

extension ConnectionOptions {
    private static let reported: Mutex<Set<String>> = Mutex([])

    /// Warns once for each kind of server.
    func reportUnused(_ password: PasswordOrigin, areLocal: Bool) {
        guard Self.reported.withLock({ $0.insert(password.servers).inserted }) else { return }
        let option: String = "--\(password.servers)-password-\(password.file == nil ? "command" : "file")"
        let reason: String =
            areLocal
            ? "the local cluster has its own password: name your servers with --\(password.servers)"
            : "the URL has a password: remove that one"
        try? Output.error.line("holdfast: \(option) is not used, because \(reason)")
    }
}
