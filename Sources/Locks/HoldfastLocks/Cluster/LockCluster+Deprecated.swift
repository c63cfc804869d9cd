public import HoldfastRedis
public import HoldfastRuntime
public import Logging

extension LockCluster {
    /// The former name of ``connect(_:patience:transport:runtime:logger:telemetry:observe:)``.
    ///
    /// Disfavoured, because a call without a logger and an observer fits both.
    @available(*, deprecated, message: "use 'logger' for 'log', and 'observe' for 'observer'")
    @_disfavoredOverload
    public static func connect(
        _ configuration: LockClusterConfiguration, patience: Duration = .seconds(5),
        transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime(),
        log: Logger = Logger(label: "holdfast.locks"), telemetry: LockTelemetry = .system,
        observer: @escaping @Sendable (LockEvent) -> Void = { _ in }
    ) async throws(LockError) -> LockCluster {
        try await connect(
            configuration, patience: patience, transport: transport, runtime: runtime, logger: log,
            telemetry: telemetry, observe: observer)
    }
}
