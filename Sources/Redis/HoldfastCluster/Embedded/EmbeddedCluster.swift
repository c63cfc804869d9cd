import Foundation
package import HoldfastProcess
package import HoldfastRuntime

/// A process's share in the small cluster that starts on demand. The servers run at least as long as this value exists.
///
/// No user starts or stops a server itself, because it may be killed halfway. That is the job of one further process,
/// which runs an ``EmbeddedKeeper``.
package struct EmbeddedCluster: Sendable {
    /// The absolute path of the cluster's directory.
    package let directory: String
    /// Whether this process started the cluster. Of several that join at once, one does.
    package let wasStartedHere: Bool
    private let locks: EmbeddedLocks

    /// Longer than a keeper needs to stop the servers and the next one to start them.
    private static let patience: Duration = .seconds(60)

    /// Whether the cluster in a directory is an embedded one, running or not; nil if there is no cluster.
    package static func isIn(_ directory: String) throws(ClusterError) -> Bool? {
        try ClusterState.load(from: LocalCluster.absolute(directory)).map { $0.isOnDemand == true }
    }

    /// Whether a directory is missing or empty, or another process is just creating an embedded cluster in it.
    package static func mayBeCreated(in directory: String) -> Bool {
        let path: String = LocalCluster.absolute(directory)
        // In the other order, a directory that appears between the two calls would seem to be unreadable.
        guard FileManager.default.fileExists(atPath: path) else { return !directory.isEmpty }
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else { return false }
        return names.isEmpty || names.contains("keeper.lock") && (try? isIn(directory)) != false
    }

    /// Returns when the servers answer. Creates or starts the cluster if necessary.
    ///
    /// - Parameter keeper: Makes the command that runs an ``EmbeddedKeeper`` for a directory.
    /// - Returns: nil if the directory has a cluster of `holdfast cluster up`.
    package static func join(
        _ directory: String, keeper: (String) -> Command, runtime: any Runtime = LiveRuntime()
    ) async throws(ClusterError) -> EmbeddedCluster? {
        let directory: String = try LocalCluster.prepare(directory)
        let locks: EmbeddedLocks = try EmbeddedLocks(directory: directory)
        let logPath: String = directory + "/keeper.log"
        let log: LogTail = LogTail(path: logPath)
        let deadline: Instant = runtime.now.advanced(by: patience)
        var child: ChildProcess?
        while try isIn(directory) != false {
            if try locks.take(.use, shared: true), locks.isHeldByAnother(.ready),
                try LocalCluster.status(of: directory).members.allSatisfy({ $0.state != .down })
            {
                locks.noteUse()
                let isOurs: Bool = child != nil && child?.pid == locks.keeper
                return EmbeddedCluster(directory: directory, wasStartedHere: isOurs, locks: locks)
            }
            if let ended = child, !ended.isRunning {
                // It ends with success if another keeper was first.
                let status: ExitStatus = await ended.wait()
                guard status.isSuccess else { throw failure("its keeper \(status)", log) }
                child = nil
            }
            if child == nil, !locks.isHeldByAnother(.keeper) {
                _ = try ServerBinary.find()
                child = try await start(keeper(directory), logPath: logPath)
            }
            guard runtime.now < deadline else {
                let keeper: String = locks.keeper.map { ", process \($0)," } ?? ""
                throw failure("its keeper\(keeper) is paused, or runs in another container", log)
            }
            do { try await runtime.sleep(for: .milliseconds(10)) } catch { throw .cancelled }
        }
        return nil
    }

    private static func start(_ keeper: Command, logPath: String) async throws(ClusterError) -> ChildProcess {
        var command: Command = keeper
        (command.output, command.error) = (.file(logPath), .file(logPath))
        (command.grouping, command.diesWithParent) = (.ownSession, false)
        do { return try await ChildProcess.start(command) } catch { throw failure("\(error)", nil) }
    }

    private static func failure(_ reason: String, _ log: LogTail?) -> ClusterError {
        .didNotStart(member: "the embedded cluster", reason: reason, log: log?.text() ?? "")
    }
}
