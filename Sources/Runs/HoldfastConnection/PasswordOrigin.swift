import Foundation
package import HoldfastRedis

/// The file or the command that gives the password for the store, or for the lock nodes.
package struct PasswordOrigin: Sendable, Codable {
    /// The first word of the options, such as `store` or `nodes`.
    package let servers: String
    package let file: String?
    package let command: String?

    package init(servers: String, file: String? = nil, command: String? = nil) {
        (self.servers, self.file, self.command) = (servers, file, command)
    }

    private static let sentinelFile: String = "HOLDFAST_SENTINEL_PASSWORD_FILE"
    private static let sentinelCommand: String = "HOLDFAST_SENTINEL_PASSWORD_COMMAND"

    private var prefix: String { "HOLDFAST_\(servers.uppercased())_PASSWORD" }

    /// The options as variables, for a child process. An empty one overrides the variable that the child inherits.
    package var variables: [String: String] {
        guard file != nil || command != nil else { return [:] }
        return ["\(prefix)_FILE": file.map { URL(filePath: $0).path } ?? "", "\(prefix)_COMMAND": command ?? ""]
    }

    /// Gives one source to all servers whose URL has no password, if an option or a variable names one. Their
    /// Sentinels get a source of their own, from variables.
    /// - Throws: ``SettingsError`` if both a file and a command are named.
    package func applied(to servers: [RedisConfiguration], variable: (String) -> String?) throws -> [RedisConfiguration]
    {
        func setting(_ name: String) -> String? { variable(name).flatMap { $0.isEmpty ? nil : $0 } }
        let given: [String?] =
            file != nil || command != nil ? [file, command] : [prefix + "_FILE", prefix + "_COMMAND"].map(setting)
        let source = try Self.source(
            file: given[0], command: given[1],
            choices: "--\(self.servers)-password-file (\(prefix)_FILE) and "
                + "--\(self.servers)-password-command (\(prefix)_COMMAND)")
        return try servers.map { server in
            var server: RedisConfiguration = server
            if server.password?.isEmpty != false { server.passwordSource = source }
            if let sentinels = server.sentinels, sentinels.password?.isEmpty != false {
                server.sentinels?.passwordSource = try Self.source(
                    file: setting(Self.sentinelFile), command: setting(Self.sentinelCommand),
                    choices: "\(Self.sentinelFile) and \(Self.sentinelCommand)")
            }
            return server
        }
    }

    /// - Parameter choices: How the user gives the file and the command, for the error.
    private static func source(file: String?, command: String?, choices: String) throws -> RedisPasswordSource? {
        guard file == nil || command == nil else { throw SettingsError("give only one of \(choices)", isUsage: true) }
        return file.map { .file($0) } ?? command.map { .command($0) }
    }
}
