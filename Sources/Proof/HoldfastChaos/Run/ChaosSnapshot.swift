/// The current state of a run.
package struct ChaosSnapshot: Sendable, Hashable {
    package enum Phase: String, Sendable { case starting, searching, running, draining, judging }

    package struct Holder: Sendable, Hashable {
        package var lock: String
        package var worker: String
        package var token: Int64
    }

    /// The URLs of the run's servers.
    package struct Servers: Sendable, Hashable {
        package var nodes: [String]
        package var store: String
    }

    package var phase = Phase.starting
    /// Nil until the servers have started.
    package var servers: Servers?
    package var elapsed: Duration = .zero
    /// The number of requested transfers, jobs or increments.
    package var asked = 0
    package var applied = 0
    package var waiting = 0
    package var workers: [String] = []
    /// The lock nodes, with whether each is running.
    package var nodes: [String: Bool] = [:]
    /// The holders of the locks according to the workers' histories. The lock of a dead holder is listed until it
    /// expires or another worker gets it.
    package var holders: [Holder] = []
    package var faults: [FaultTally] = []
    package var latestFault = ""
    /// How many kills and pauses at the places of an application are still to be tested.
    var openPlaces: Int = 0

    package init() {}
}
