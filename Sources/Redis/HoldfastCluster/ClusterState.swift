import Foundation
import HoldfastProcess

/// What `cluster.json` in a cluster's directory says: enough to find, adopt and stop its servers.
struct ClusterState: Codable, Equatable {
    struct Member: Codable, Equatable {
        var name: String
        var role: MemberRole
        var port: Int
        /// Nil while it is not running.
        var process: ProcessIdentity?
    }

    static let currentVersion = 1

    var version = currentVersion
    var lifetime: ClusterLifetime
    var nodeFsync: AppendFsync
    var storeFsync: AppendFsync
    var members: [Member]
    /// Nil unless the store is a Redis Cluster.
    var shards: Int?
    /// Nil unless there are several.
    var partitions: Int?
    /// Nil unless this is an ``EmbeddedCluster``.
    var isOnDemand: Bool?
    /// Nil unless the servers are ``ServerBinary/bundled``, or their data needs such a server.
    var hasBundledServer: Bool?
    /// Nil for throw-away servers, and for a cluster that a release before 0.9.0 has started last.
    var password: String?
    /// Nil unless the servers are thrown away after a test.
    var isThrowAway: Bool?

    /// Before 0.9.0, `everysec` was the default. So only a newer state shows that its user has accepted that risk.
    var access: LocalAccess {
        LocalAccess(password: password, storeFsync: password != nil || isThrowAway == true ? storeFsync : .always)
    }

    /// The numbers of servers and their fsync settings.
    func configuration(directory: String) -> ClusterConfiguration {
        let servers: Int = members.count { $0.role == .store } / max(1, shards ?? 1)
        let replicas: Int = shards != nil || members.contains { $0.role == .sentinel } ? servers - 1 : 0
        var configuration: ClusterConfiguration = ClusterConfiguration(
            nodes: members.count { $0.role == .lockNode }, stores: servers - replicas, directory: directory)
        (configuration.replicas, configuration.nodeFsync) = (replicas, nodeFsync)
        // A state without a password does not tell whether its user has chosen `everysec`, or only got it by default.
        if password != nil { configuration.storeFsync = storeFsync }
        (configuration.shards, configuration.partitions) = (shards ?? 0, partitions ?? 1)
        return configuration
    }

    static func path(in directory: String) -> String { directory + "/cluster.json" }

    /// Nil when there is none.
    static func load(from directory: String) throws(ClusterError) -> ClusterState? {
        let path = path(in: directory)
        // Only this call can tell that the file is missing, because another process may be about to write it.
        let file: Int32 = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else {
            let code: Int32 = errno
            if code == ENOENT || code == ENOTDIR { return nil }
            throw .unreadableState(path: path, reason: ClusterError.text(code))
        }
        defer { close(file) }
        let data: Data
        do { data = try FileHandle(fileDescriptor: file).readToEnd() ?? Data() } catch {
            throw .unreadableState(path: path, reason: "it is not a readable file")
        }
        var state: ClusterState
        do { state = try JSONDecoder().decode(ClusterState.self, from: data) } catch {
            throw .unreadableState(path: path, reason: "it is not what this program writes")
        }
        guard state.version == currentVersion else {
            throw .unreadableState(path: path, reason: "it has version \(state.version), not \(currentVersion)")
        }
        for (index, member) in state.members.enumerated() {
            if let process = member.process, isOfAnother(process, than: directory) {
                state.members[index].process = nil
            }
        }
        return state
    }

    /// A copy of a running cluster's directory names the servers of the original. Each works in `NAME/data`.
    private static func isOfAnother(_ process: ProcessIdentity, than directory: String) -> Bool {
        let home: String = "/proc/\(process.pid)/cwd/../.."
        var (its, ours): (stat, stat) = (stat(), stat())
        guard Glibc.access(path(in: home), F_OK) == 0, stat(home, &its) == 0, stat(directory, &ours) == 0 else {
            return false
        }
        return (its.st_dev, its.st_ino) != (ours.st_dev, ours.st_ino)
    }

    /// Replaces the file as one step that survives a power failure: new file, fsync, rename, fsync of the directory.
    func save(to directory: String) throws(ClusterError) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
        let bytes: [UInt8]
        do { bytes = Array(try encoder.encode(self)) + [UInt8(ascii: "\n")] } catch {
            preconditionFailure("a cluster's state could not be encoded: \(error)")
        }
        try DurableFile.write(bytes, to: Self.path(in: directory), in: directory)
    }
}

/// How long a cluster's servers run.
public enum ClusterLifetime: String, Sendable, Hashable, Codable {
    /// Until the process that started them ends, for whatever reason.
    case embedded
    /// Until they are stopped.
    case detached
}
