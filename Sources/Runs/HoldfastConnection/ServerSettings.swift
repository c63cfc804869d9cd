import Foundation
package import HoldfastCluster
import HoldfastCrypto
import HoldfastPostgres
import HoldfastProcess
package import HoldfastRedis
import HoldfastRuntime

/// Finds the servers: by the options of a command, else by variables, else in the directory of a local cluster. The
/// commands and ``HoldfastClient`` share these rules, so that they always mean the same servers.
package protocol ServerSettings {
    var nodes: String? { get }
    var store: String? { get }
    var dir: String? { get }
    var archive: String? { get }
    var encryptionKeys: String? { get }
    /// The file of the user's program, if there is one. Its project has the default cluster.
    var program: String? { get }
    var storePassword: PasswordOrigin { get }
    var nodesPassword: PasswordOrigin { get }

    /// How the user gives `nodes` or `store`, for errors.
    func spelling(of option: String) -> String

    /// Called if an option gives a password that none of its servers takes.
    /// - Parameter areLocal: Whether they are the servers of a directory, which have their own password.
    func reportUnused(_ password: PasswordOrigin, areLocal: Bool)
}

extension ServerSettings {
    /// The directory that an option or a variable names, or else that of the project.
    package func clusterDirectory(variable: (String) -> String? = GivenVariable.text) throws(SettingsError) -> String {
        if let named = namedDirectory(variable: variable) { return named }
        return try ProjectDirectory.of(program: program)
    }

    /// Tells a command's children that it has servers, which they may not know, so that they start no others.
    package static var parentVariable: String { "HOLDFAST_PARENT_HAS_SERVERS" }

    /// Whether an option or a variable says where the lock nodes are.
    package var namesNodes: Bool {
        let variable = GivenVariable.text
        return given(nodes, "HOLDFAST_NODES", variable) != nil || namedDirectory() != nil && !hasOnlyStore
    }

    /// Whether a URL names the store, and the directory that is named beside it has no cluster.
    package var hasOnlyStore: Bool {
        guard storeURL() != nil, let directory = namedDirectory() else { return false }
        do { _ = try LocalCluster.status(of: directory) } catch { if case .noCluster = error { return true } }
        return false
    }

    /// The list of lock nodes from the option or the variable.
    package func namedNodes() -> String? { given(nodes, "HOLDFAST_NODES", GivenVariable.text) }

    /// The lock nodes.
    ///
    /// - Throws: `RedisError` for an invalid URL, ``SettingsError`` when the nodes are not given.
    package func nodeConfigurations(variable: (String) -> String? = GivenVariable.text) throws -> [RedisConfiguration] {
        let servers: [RedisConfiguration] = try nodeURLs(variable: variable).map { try RedisConfiguration(url: $0) }
        let areLocal: Bool = given(nodes, "HOLDFAST_NODES", variable) == nil
        return try apply(nodesPassword, to: servers, areLocal: areLocal, variable: variable)
    }

    /// The lock nodes' URLs.
    ///
    /// - Throws: ``SettingsError`` when the nodes are not given.
    package func nodeURLs(variable: (String) -> String? = GivenVariable.text) throws -> [String] {
        if let list = given(nodes, "HOLDFAST_NODES", variable) {
            let urls = NodeList(try unlessWithheld(list, "HOLDFAST_NODES")).urls
            guard !urls.isEmpty, !urls.contains("") else {
                throw SettingsError("the list of nodes has an empty entry; give url,url,…", isUsage: true)
            }
            return urls
        }
        let urls = try runningCluster("lock nodes", option: spelling(of: "nodes"), variable).nodeURLs
        guard !urls.isEmpty else {
            throw SettingsError(
                "the cluster has no lock nodes; give their URLs with \(spelling(of: "nodes"))", isUsage: false)
        }
        return urls
    }

    /// The store.
    ///
    /// - Throws: `RedisError` for an invalid URL, ``SettingsError`` when the store is not given.
    package func storeConfiguration(variable: (String) -> String? = GivenVariable.text) throws -> RedisConfiguration {
        var server: RedisConfiguration = try RedisConfiguration(url: requiredStoreURL(variable: variable))
        server.archiveURL = given(archive.flatMap { $0.isEmpty ? nil : $0 }, "HOLDFAST_ARCHIVE", variable)
        if let url = server.archiveURL, PostgresURL(try unlessWithheld(url, "HOLDFAST_ARCHIVE")) == nil {
            throw SettingsError("the archive's URL must begin with postgresql://", isUsage: true)
        }
        server.encryptionKeys = given(encryptionKeys.flatMap { $0.isEmpty ? nil : $0 }, KeySource.variable, variable)
        do { _ = try KeySource(server.encryptionKeys).ring() } catch {
            throw SettingsError(error.description, isUsage: true)
        }
        let isLocal: Bool = storeURL(variable: variable) == nil
        return try apply(storePassword, to: [server], areLocal: isLocal, variable: variable)[0]
    }

    /// - Throws: ``SettingsError`` when the store is not given.
    package func requiredStoreURL(variable: (String) -> String? = GivenVariable.text) throws -> String {
        if let url = storeURL(variable: variable) { return try unlessWithheld(url, "HOLDFAST_STORE") }
        guard let url = try runningCluster("store", option: spelling(of: "store"), variable).storeURLs.first else {
            throw SettingsError("the cluster has no store; give its URL with \(spelling(of: "store"))", isUsage: false)
        }
        return url
    }

    /// The lock nodes and the store, for a command that needs only one of them. A directory is not asked for the one
    /// if a URL names the other, because it may hold a cluster that has nothing to do with that.
    package func knownServers() throws -> (nodes: [RedisConfiguration]?, store: RedisConfiguration?) {
        if storeURL() != nil { return (namesNodes ? try nodeConfigurations() : nil, try storeConfiguration()) }
        if given(nodes, "HOLDFAST_NODES", GivenVariable.text) != nil { return (try nodeConfigurations(), nil) }
        let cluster: ClusterStatus = try runningCluster("lock nodes", option: spelling(of: "nodes"), GivenVariable.text)
        return (
            cluster.nodeURLs.isEmpty ? nil : try nodeConfigurations(),
            cluster.storeURLs.isEmpty ? nil : try storeConfiguration()
        )
    }

    /// The store's URL from the option or the variable, but not from a cluster's directory.
    package func storeURL(variable: (String) -> String? = GivenVariable.text) -> String? {
        // An empty option is what an unset variable of a script makes of it. Lock nodes are not guessed like that: two
        // clients with different nodes do not exclude each other.
        given(store.flatMap { $0.isEmpty ? nil : $0 }, "HOLDFAST_STORE", variable)
    }

    /// The cluster's directory from the option or the variable.
    package func namedDirectory(variable: (String) -> String? = GivenVariable.text) -> String? {
        given(dir, "HOLDFAST_DIR", variable)
    }

    /// Gives the password to the servers that need it. An unused variable is not reported, because it may be meant for
    /// other commands.
    private func apply(
        _ password: PasswordOrigin, to known: [RedisConfiguration], areLocal: Bool, variable: (String) -> String?
    ) throws -> [RedisConfiguration] {
        let result: [RedisConfiguration] = areLocal ? known : try password.applied(to: known, variable: variable)
        if password.file != nil || password.command != nil, result.allSatisfy({ $0.passwordSource == nil }) {
            reportUnused(password, areLocal: areLocal)
        }
        return result
    }

    private func unlessWithheld(_ url: String, _ name: String) throws(SettingsError) -> String {
        guard url == WorkerSecrets.placeholder else { return url }
        throw SettingsError(
            "the worker has kept \(name) from this program, because it has a password. To pass it on, start the worker "
                + "with \(WorkerSecrets.passVariable)=\(name)", isUsage: true)
    }

    private func given(_ option: String?, _ name: String, _ variable: (String) -> String?) -> String? {
        if let option { return option }
        return variable(name).flatMap { $0.isEmpty ? nil : $0 }
    }

    package func runningCluster(
        _ wanted: String, option: String, _ variable: (String) -> String?
    ) throws -> ClusterStatus {
        let directory = try clusterDirectory(variable: variable)
        if try EmbeddedCluster.isIn(directory) == true {
            guard namedDirectory(variable: variable) != nil || !namesOtherServers(variable: variable) else {
                throw SettingsError(
                    "no \(wanted) given, and the embedded cluster in '\(directory)' is not used beside other servers; "
                        + "give \(option)", isUsage: false)
            }
            guard try EmbeddedSetting.idleTime(variable: variable) != nil else { throw EmbeddedSetting.refusal }
        }
        let status: ClusterStatus
        do { status = try LocalCluster.status(of: directory) } catch {
            if case .noCluster(let path) = error {
                throw SettingsError(
                    "no \(wanted) given and no cluster in '\(path)'; "
                        + "give \(option), or start a cluster with 'holdfast cluster up --dir \(directory.shellWord)'",
                    isUsage: false)
            }
            throw error
        }
        guard status.members.contains(where: { $0.state != .down }) else {
            throw SettingsError(
                "the cluster in '\(directory)' is down; "
                    + "start it with 'holdfast cluster up --dir \(directory.shellWord)'",
                isUsage: false)
        }
        return status
    }

    /// Whether an embedded cluster that nobody has named must stay out. Its lock node must never guard a named store:
    /// each machine would have its own locks.
    package func namesOtherServers(variable: (String) -> String? = GivenVariable.text) -> Bool {
        nodes != nil || store != nil
            || ["HOLDFAST_NODES", "HOLDFAST_STORE", Self.parentVariable].contains { variable($0)?.isEmpty == false }
    }
}
