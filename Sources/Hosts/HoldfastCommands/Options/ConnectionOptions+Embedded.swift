import ArgumentParser
import Glibc
import HoldfastCluster
import HoldfastConnection
import HoldfastProcess
import Synchronization

extension ConnectionOptions {
    /// Kept until this process ends.
    private static let joined: Mutex<EmbeddedCluster?> = Mutex(nil)

    static var usesEmbeddedCluster: Bool { joined.withLock { $0 != nil } }

    /// Whether nothing names servers, and the default directory has no cluster of `holdfast cluster up`, or the named
    /// one is new.
    var defaultsToEmbeddedCluster: Bool {
        guard !namesOtherServers() else { return false }
        if let directory = namedDirectory() { return EmbeddedCluster.mayBeCreated(in: directory) }
        do { return try EmbeddedCluster.isIn(clusterDirectory()) != false } catch { return false }
    }

    /// Joins the embedded cluster if these options lead to one, and starts its servers if they are down.
    ///
    /// - Parameter creating: Whether to create it if nothing names servers and there is no cluster.
    /// - Throws: `ClusterError`, or `CommandFailure` if it would be created but is forbidden.
    func joinEmbeddedCluster(creating: Bool) async throws {
        guard !Self.usesEmbeddedCluster, namedDirectory() != nil || !namesOtherServers() else { return }
        let directory: String = try clusterDirectory()
        let isWanted: Bool = creating && defaultsToEmbeddedCluster
        guard isWanted || (try? EmbeddedCluster.isIn(directory)) == true else { return }
        guard let idleTime = try EmbeddedSetting.idleTime() else {
            if isWanted { throw EmbeddedSetting.refusal }
            return
        }
        let program: String = try OwnProgram.path()
        let cluster: EmbeddedCluster? = try await EmbeddedCluster.join(directory) {
            Command(program, ["cluster", "keep", "--dir=\($0)"])
        }
        Self.joined.withLock { $0 = cluster }
        guard let cluster, cluster.wasStartedHere else { return }
        try? Output.error.line(
            ("holdfast: started local servers in \(cluster.directory); they keep their data, and stop after "
                + "\(idleTime.components.seconds) s without use").visible)
    }

    /// Creates and joins the embedded cluster if nothing names servers, for a command that starts work by itself.
    func createDefaultCluster() async throws {
        guard defaultsToEmbeddedCluster else { return }
        try await joinEmbeddedCluster(creating: true)
        tellChildren()
    }

    /// Leads the programs that this process starts to its embedded cluster, or keeps them from starting their own.
    func tellChildren() {
        if let directory = Self.joined.withLock({ $0?.directory }) {
            setenv("HOLDFAST_DIR", directory, 1)
        } else if !defaultsToEmbeddedCluster {
            if namedDirectory() == nil, let directoryOfProgram { setenv("HOLDFAST_DIR", directoryOfProgram, 1) }
            setenv(Self.parentVariable, "1", 1)
        }
    }

    /// The options among those of a command; nil if it has none.
    static func find(in arguments: Any) -> ConnectionOptions? {
        if let options = arguments as? ConnectionOptions { return options }
        return Mirror(reflecting: arguments).children.lazy
            .compactMap { ($0.value as? any ArgumentGroup).flatMap { find(in: $0.arguments) } }.first
    }
}

private protocol ArgumentGroup {
    var arguments: Any { get }
}

extension OptionGroup: ArgumentGroup {
    fileprivate var arguments: Any { wrappedValue }
}
