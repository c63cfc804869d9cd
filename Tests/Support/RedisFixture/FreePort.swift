import HoldfastRuntime

@testable import HoldfastCluster

/// A port of the loopback interface that nobody listens on now. The kernel does not give it to an outgoing connection,
/// and no test that runs beside this one chooses it.
public func freePort() throws -> Int { try FreePort.choose(avoiding: [], runtime: LiveRuntime()) }
