import ArgumentParser
import Foundation
import HoldfastRedis

/// Where passwords come from that change while the program runs. They are no options of a URL, because reading a URL
/// must not start a command or send a file's content to a server.
struct PasswordOptions: ParsableArguments {
    /// The file or the command for the store, or for the lock nodes.
    struct Origin: Codable {
        /// The first word of the options, such as `store` or `nodes`.
        let servers: String
        let file: String?
        let command: String?

        private var prefix: String { "HOLDFAST_\(servers.uppercased())_PASSWORD" }

        /// The options as variables, for a child process. An empty one overrides the variable that the child inherits.
        var variables: [String: String] {
            guard file != nil || command != nil else { return [:] }
            return ["\(prefix)_FILE": file.map { URL(filePath: $0).path } ?? "", "\(prefix)_COMMAND": command ?? ""]
        }

        /// Gives one source to all servers whose URL has no password, if an option or a variable names one.
        /// - Throws: `CommandFailure` if both a file and a command are named.
        func applied(to servers: [RedisConfiguration], variable: (String) -> String?) throws -> [RedisConfiguration] {
            let given: [String?] =
                file != nil || command != nil
                ? [file, command]
                : ["_FILE", "_COMMAND"].map { variable(prefix + $0).flatMap { $0.isEmpty ? nil : $0 } }
            guard given.contains(nil) else {
                throw CommandFailure(
                    "give only one of --\(self.servers)-password-file (\(prefix)_FILE) and "
                        + "--\(self.servers)-password-command (\(prefix)_COMMAND)", code: .usage)
            }
            let source: RedisPasswordSource? = given[0].map { .file($0) } ?? given[1].map { .command($0) }
            return servers.map { server in
                var server: RedisConfiguration = server
                if server.password?.isEmpty != false { server.passwordSource = source }
                return server
            }
        }
    }

    static let storeFileHelp: ArgumentHelp = ArgumentHelp(
        "A file with the store's password, if its URL has none. It is read again when the password changes. "
            + "Default: HOLDFAST_STORE_PASSWORD_FILE.", valueName: "file")
    static let storeCommandHelp: ArgumentHelp = ArgumentHelp(
        "A shell command that prints the store's password or token, such as 'gcloud auth print-access-token'. "
            + "It runs again each minute. Default: HOLDFAST_STORE_PASSWORD_COMMAND.", valueName: "command")
    static let nodesFileHelp: ArgumentHelp = ArgumentHelp(
        "The same for the lock nodes. Default: HOLDFAST_NODES_PASSWORD_FILE.", valueName: "file")
    static let nodesCommandHelp: ArgumentHelp = ArgumentHelp(
        "The same for the lock nodes. Default: HOLDFAST_NODES_PASSWORD_COMMAND.", valueName: "command")

    @Option(help: storeFileHelp, completion: .file()) var storePasswordFile: String?
    @Option(help: storeCommandHelp) var storePasswordCommand: String?
    @Option(help: nodesFileHelp, completion: .file()) var nodesPasswordFile: String?
    @Option(help: nodesCommandHelp) var nodesPasswordCommand: String?

    var store: Origin { Origin(servers: "store", file: storePasswordFile, command: storePasswordCommand) }
    var nodes: Origin { Origin(servers: "nodes", file: nodesPasswordFile, command: nodesPasswordCommand) }
}
