import HoldfastRedis

/// What one seed simulates. The machine `main` plays the people and the judge, and meets no fault.
enum Scenario: String, CaseIterable, Codable {
    case locks, quorums, members, maintenance, jobs, calls, races, limits, events, replay, bridge, amnesia

    func run(on main: Machine) async throws {
        switch self {
        case .locks: try await LockTrial(main).run()
        case .quorums: try await QuorumTrial(main).run()
        case .members: try await MemberTrial(main).run()
        case .maintenance: try await MaintenanceTrial(main).run()
        case .jobs: try await JobTrial(main).run()
        case .calls: try await SearchTrial(main).run()
        case .races: try await RaceTrial(main).run()
        case .limits: try await WaitTrial(main).searchLimits()
        case .events: try await WaitTrial(main).searchEvents()
        case .replay: try await ReplayTrial(main).run()
        case .bridge: try await BridgeTrial(main).run()
        case .amnesia: try await AmnesiaTrial(main).run()
        }
    }

    /// A long run that has missed one of these has tested less than it claims.
    var rarePaths: [String] {
        switch self {
        case .locks:
            Fault.allCases.map(\.rawValue) + [
                "lease lost", "several rounds", "stale write refused", "reader", "several names", "slot", "re-entry",
                "revoked", "counter forgotten", "superseded", "moved", "admitted by the operator",
            ]
        case .quorums: QuorumTrial.Plot.allCases.map(\.rawValue)
        case .members: MemberTrial.Plot.allCases.map(\.rawValue)
        case .maintenance: MaintenanceTrial.Step.allCases.map(\.rawValue)
        case .jobs:
            [
                "job recovered", "stale completion refused", "job retried", "job lease lost", "job given back",
                "dependency lost", "taken over at once",
            ]
                + JobTrial.scripts.map { "restart after \($0.name)" }
        case .calls: ["job recovered", "job lease lost", "unknown outcome", "look-up", "late request", "resumed"]
        case .races: ["job recovered", "unknown outcome", "conflict"]
        case .limits, .events: ["job recovered"]
        case .replay: ["interrupted", "question"]
        case .bridge: ["unknown outcome", "client paused", "suspended", "restart"]
        case .amnesia: ["unknown outcome"]
        }
    }
}
