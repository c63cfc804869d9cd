import ArgumentParser
import HoldfastConnection
import HoldfastCrypto
import HoldfastProcess
import HoldfastRedis

/// Where the servers are: their URLs, or the directory of a cluster that `holdfast cluster up` started.
struct ConnectionOptions: ParsableArguments, ServerSettings {
    @Option(
        name: .long,
        help: ArgumentHelp(
            "The URLs of the lock nodes, separated by commas. Default: HOLDFAST_NODES, else the lock nodes of --dir, "
                + "else the store.",
            valueName: "url,url,…"))
    var nodes: String?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The URL of the store: a server, Sentinels or a cluster. Default: HOLDFAST_STORE, else the store of --dir.",
            valueName: "url"))
    var store: String?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The directory of a cluster that 'holdfast cluster up' started. Default: HOLDFAST_DIR, else "
                + "the project's \(ProjectDirectory.name).", valueName: "dir"), completion: .directory)
    var dir: String?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The postgresql:// URL of the archive, to which ended runs move. Default: HOLDFAST_ARCHIVE.",
            valueName: "url"))
    var archive: String?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The file with the keys that encrypt the data of runs. Default: HOLDFAST_ENCRYPTION_KEYS.",
            valueName: "file"),
        completion: .file())
    var encryptionKeys: String?

    // These are no groups, because a debug build checks a group several times for each group around it. That would
    // take half of the time of a short command, and tests run thousands of them.
    @Option(help: TLSOptions.caHelp, completion: .file()) var tlsCa: String?
    @Option(help: TLSOptions.certHelp, completion: .file()) var tlsCert: String?
    @Option(help: TLSOptions.keyHelp, completion: .file()) var tlsKey: String?
    @Option(help: PasswordOptions.storeFileHelp, completion: .file()) var storePasswordFile: String?
    @Option(help: PasswordOptions.storeCommandHelp) var storePasswordCommand: String?
    @Option(help: PasswordOptions.nodesFileHelp, completion: .file()) var nodesPasswordFile: String?
    @Option(help: PasswordOptions.nodesCommandHelp) var nodesPasswordCommand: String?

    var tls: TLSOptions {
        var tls: TLSOptions = TLSOptions()
        (tls.tlsCa, tls.tlsCert, tls.tlsKey) = (tlsCa, tlsCert, tlsKey)
        return tls
    }

    var passwords: PasswordOptions {
        var passwords: PasswordOptions = PasswordOptions()
        (passwords.storePasswordFile, passwords.storePasswordCommand) = (storePasswordFile, storePasswordCommand)
        (passwords.nodesPasswordFile, passwords.nodesPasswordCommand) = (nodesPasswordFile, nodesPasswordCommand)
        return passwords
    }

    var storePassword: PasswordOrigin { passwords.store }
    var nodesPassword: PasswordOrigin { passwords.nodes }

    func spelling(of option: String) -> String { "--\(option)" }

    func validate() throws { try tls.validate() }

    /// How to reach these servers; with TLS if one of them wants it.
    ///
    /// - Throws: `RedisError` that names a certificate's file.
    func transport(to servers: [RedisConfiguration]) throws -> NIOTransport {
        NIOTransport(tls: try tls.provider(for: servers))
    }

    /// The servers for a process of this program. URLs may hold passwords, and everybody on the machine can read
    /// command lines.
    var variables: [String: String] {
        let all = [
            ("HOLDFAST_NODES", nodes), ("HOLDFAST_STORE", storeURL()), ("HOLDFAST_DIR", dir),
            ("HOLDFAST_ARCHIVE", archive), (KeySource.variable, encryptionKeys),
        ]
        return Dictionary(uniqueKeysWithValues: all.compactMap { name, value in value.map { (name, $0) } })
            .merging(passwords.store.variables) { $1 }.merging(passwords.nodes.variables) { $1 }
            .merging(tls.variables) { $1 }
    }

}
