public import HoldfastRedis
public import HoldfastRuntime
import Logging

extension LockCluster {
    /// The beginning of the error for a node that does not answer, or refuses to write.
    package static let missingNode: String = "every node is needed to initialise a cluster"

    /// Makes a lock cluster of blank nodes: writes the descriptor to all of them, then lets all vote. Every node must
    /// answer.
    ///
    /// Blank servers may have lost a cluster. So the call waits for longer than the maximum TTL, and tokens begin above
    /// ``AdmissionFloor/fromClock``. It does not wait for the servers that a `LocalCluster` has just created.
    ///
    /// Repeating it on an initialised cluster changes nothing. If it was interrupted, it can be repeated as long as no
    /// node has been restarted.
    /// - Parameter maximumTTL: The maximum TTL of a lease, at most a day. A node that may have forgotten leases waits
    ///   as long before it votes again.
    /// - Throws: ``LockError/invalid(_:)`` if nodes belong to different clusters or were used before.
    public static func initialize(
        _ configuration: LockClusterConfiguration, maximumTTL: Duration = .seconds(60),
        transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime()
    ) async throws(LockError) -> ClusterDescriptor {
        try await initialize(configuration, maximumTTL: maximumTTL, transport: transport, runtime: runtime) { wait in
            Logger(label: "holdfast.locks").notice("\(waitForLostLeases(wait))")
        }
    }

    package static func waitForLostLeases(_ wait: Duration) -> String {
        "Waiting \(wait.roundedUpSeconds) s, because blank servers may have lost leases that still count."
    }

    /// - Parameter waits: Hears how long the call will wait.
    package static func initialize(
        _ configuration: LockClusterConfiguration, maximumTTL: Duration, transport: any ByteTransport,
        runtime: any Runtime, waits: (Duration) -> Void
    ) async throws(LockError) -> ClusterDescriptor {
        try configuration.validate()
        guard !configuration.isStore else { throw .invalid("a store that is its own lock node needs no initialising") }
        guard maximumTTL >= .milliseconds(10), maximumTTL <= .seconds(86_400) else {
            throw .invalid("a maximum TTL of \(maximumTTL) is not between 10 ms and a day")
        }
        let clients = NodeClients(
            configuration.nodes.map(\.patient), scripts: LockScripts.all, transport: transport, runtime: runtime)
        let outcome: Result<ClusterDescriptor, LockError>
        do throws(LockError) {
            let initializer = Initializer(
                clients: clients.all, keys: LockKeys(prefix: configuration.prefix), runtime: runtime)
            outcome = .success(try await initializer.run(maximumTTL, waits: waits))
        } catch {
            outcome = .failure(error)
        }
        await clients.close()
        return try outcome.get()
    }
}

extension RedisConfiguration {
    /// For a task in which nobody waits for a lock, so that a slow node gets more time than in a round.
    var patient: RedisConfiguration {
        var patient = self
        patient.connectTimeout = max(connectTimeout, .seconds(10))
        patient.commandTimeout = max(commandTimeout, .seconds(10))
        return patient
    }
}
