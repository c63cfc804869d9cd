import Foundation
import HoldfastCluster
import HoldfastLocks
import HoldfastRedis
import Synchronization

/// What an operator keeps beside the lock nodes: which of them the clients list, and the clients' account.
///
/// The default user stays without a password, so that the run can ask the servers whatever happens to that account.
final class NodeInventory: Sendable {
    /// The number of servers that a move adds to the cluster.
    static let addedByMove: Int = 2
    static let user: String = "locks"
    /// The rights that the guide recommends, so that a run also shows that they are enough.
    private static let rights: String = "~holdfast:* resetchannels &holdfast:* +@all -@dangerous +info +config|get"

    /// The file from which the clients read their password.
    let passwordFile: String
    /// The file from which each server reads the account when it starts.
    private let usersFile: String
    private let state: Mutex<(places: [Int], nextSpare: Int)>

    init(nodes: Int, password: String, in directory: String) throws {
        passwordFile = "\(directory)/nodes-password"
        usersFile = "\(directory)/users.acl"
        state = Mutex((Array(0..<nodes), nodes))
        try save(password)
    }

    /// The run's nodes that the clients list, in their order.
    var places: [Int] { state.withLock { $0.places } }

    func list(_ places: [Int]) { state.withLock { $0.places = places } }

    /// Takes servers that have been blank since the start of the run.
    func takeSpares(_ count: Int) -> [Int] {
        state.withLock { state in
            state.nextSpare += count
            return Array(state.nextSpare - count..<state.nextSpare)
        }
    }

    func equip(_ configuration: inout ClusterConfiguration) {
        // A server changes into its data directory before it reads the file.
        let setting = ServerSetting("aclfile", URL(filePath: usersFile).absoluteURL.path)
        for node in 1...configuration.nodes { configuration.extraSettings["node-\(node)", default: []].append(setting) }
    }

    /// Gives the password to the clients, and to the servers that start from now on.
    func save(_ password: String) throws {
        try "user \(Self.user) on >\(password) \(Self.rights)\n"
            .write(toFile: usersFile, atomically: true, encoding: .utf8)
        try password.write(toFile: passwordFile, atomically: true, encoding: .utf8)
    }

    /// - Parameter passwordFile: Nil if the nodes have no account for the clients.
    static func configuration(_ urls: [String], passwordFile: String?) throws(LockError) -> LockClusterConfiguration {
        var configuration = try LockClusterConfiguration(urls: urls)
        guard let passwordFile else { return configuration }
        let source = RedisPasswordSource.file(passwordFile)
        for index in configuration.nodes.indices {
            configuration.nodes[index].username = user
            configuration.nodes[index].passwordSource = source
        }
        return configuration
    }
}
