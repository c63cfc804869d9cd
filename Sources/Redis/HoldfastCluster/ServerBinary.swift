import Foundation
import HoldfastProcess

/// The server program that a local cluster runs.
package enum ServerBinary {
    /// The Valkey that the wheel and the .tar.gz install beside this program; nil if there is none.
    package static let bundled: String? = {
        let program: String? = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
        guard let prefix = program.map({ URL(filePath: $0).deletingLastPathComponent().deletingLastPathComponent() })
        else { return nil }
        return try? Executable.find(prefix.path + "/libexec/holdfast/bin/valkey-server")
    }()

    /// HOLDFAST_REDIS_SERVER if set, else the bundled server, else redis-server or valkey-server in PATH.
    ///
    /// - Parameter prefersPath: Whether the bundled server comes last.
    package static func find(
        named name: String? = Environment.variable("HOLDFAST_REDIS_SERVER"), path: String? = nil,
        bundled: String? = bundled, prefersPath: Bool = false
    ) throws(ClusterError) -> String {
        if let name, !name.isEmpty {
            do { return try Executable.find(name, path: path) } catch {
                throw .serverNotFound("HOLDFAST_REDIS_SERVER is '\(name)', but \(error)")
            }
        }
        if let bundled, !prefersPath { return bundled }
        for name in ["redis-server", "valkey-server"] {
            if let found = try? Executable.find(name, path: path) { return found }
        }
        if let bundled { return bundled }
        throw .serverNotFound("there is neither redis-server nor valkey-server in PATH")
    }

    /// A cluster that another server wrote stays with the one in PATH, because Valkey cannot read the files of
    /// Redis 7.4 and later.
    static func find(for state: ClusterState?) throws(ClusterError) -> String {
        try find(prefersPath: state != nil && state?.hasBundledServer != true)
    }
}
