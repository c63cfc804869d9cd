/// The current state of a run.
public struct ChaosSnapshot: Sendable, Hashable {
    public enum Phase: String, Sendable { case starting, searching, running, draining, judging }

    public struct Holder: Sendable, Hashable {
        public var lock: String
        public var worker: String
        public var token: Int64
    }

    /// The URLs of the run's servers.
    public struct Servers: Sendable, Hashable {
        public var nodes: [String]
        public var store: String
    }

    public var phase = Phase.starting
    /// Nil until the servers have started.
    public var servers: Servers?
    public var elapsed: Duration = .zero
    /// The number of requested transfers, jobs or increments.
    public var asked = 0
    public var applied = 0
    public var waiting = 0
    public var workers: [String] = []
    /// The lock nodes, with whether each is running.
    public var nodes: [String: Bool] = [:]
    /// The holders of the locks according to the workers' histories. The lock of a dead holder is listed until it
    /// expires or another worker gets it.
    public var holders: [Holder] = []
    public var faults: [FaultTally] = []
    public var latestFault = ""
    /// How many kills and pauses at the places of an application are still to be tested.
    var openPlaces: Int = 0

    public init() {}
}
