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
    /// - Parameters:
    ///   - prefersPath: Whether the bundled server comes last.
    ///   - prefersValkey: Whether valkey-server comes before redis-server.
    package static func find(
        named name: String? = Environment.variable("HOLDFAST_REDIS_SERVER"), path: String? = nil,
        bundled: String? = bundled, prefersPath: Bool = false, prefersValkey: Bool = false
    ) throws(ClusterError) -> String {
        if let name, !name.isEmpty {
            do { return try Executable.find(name, path: path) } catch {
                throw .serverNotFound("HOLDFAST_REDIS_SERVER is '\(name)', but \(error)")
            }
        }
        if let bundled, !prefersPath { return bundled }
        for name in prefersValkey ? ["valkey-server", "redis-server"] : ["redis-server", "valkey-server"] {
            if let found = try? Executable.find(name, path: path) { return found }
        }
        if let bundled { return bundled }
        throw .serverNotFound("there is neither redis-server nor valkey-server in PATH")
    }

    /// A cluster that another server wrote stays with the one in PATH, because Valkey cannot read the files of
    /// Redis 7.4 and later.
    static func find(for state: ClusterState?) throws(ClusterError) -> String {
        let isValkeys = state?.hasBundledServer == true
        return try find(prefersPath: state != nil && !isValkeys, prefersValkey: isValkeys)
    }

    /// Whether the program says that it is Valkey 9 or later.
    static func readsValkeyFiles(_ program: String) async -> Bool {
        var command = Command(program, ["--version"])
        command.output = .pipe
        guard let child = try? await ChildProcess.start(command) else { return false }
        var lines = child.output?.lines().makeAsyncIterator()
        let line = try? await lines?.next()
        _ = await child.wait()
        return (line?.firstMatch(of: /^Valkey server v=(\d+)\./).flatMap { Int($0.1) } ?? 0) >= 9
    }
}
