import HoldfastRedis
import Synchronization

extension PasswordOptions.Origin {
    private static let reported: Mutex<Set<String>> = Mutex([])

    /// Gives the password to the servers that need it, and says once if the option applies to none of them. A variable
    /// gets no such warning, because it may be meant for other commands.
    /// - Parameter areLocal: Whether they are the servers of a directory, which have no password.
    func applied(
        to known: [RedisConfiguration], areLocal: Bool, variable: (String) -> String?
    ) throws -> [RedisConfiguration] {
        let result: [RedisConfiguration] = areLocal ? known : try applied(to: known, variable: variable)
        guard file != nil || command != nil, result.allSatisfy({ $0.passwordSource == nil }),
            Self.reported.withLock({ $0.insert(servers).inserted })
        else { return result }
        let reason: String =
            areLocal
            ? "the local cluster has no password: name your servers with --\(servers)"
            : "the URL has a password: remove that one"
        try? Output.error.line(
            "holdfast: --\(servers)-password-\(file == nil ? "command" : "file") is not used, because \(reason)")
        return result
    }
}
