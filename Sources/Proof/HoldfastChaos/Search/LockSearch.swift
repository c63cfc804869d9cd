import HoldfastCluster
import HoldfastRuntime

/// Searches a lock library as a model checker searches a model. It first learns which commands each operation sends.
/// Then each command meets each disturbance, and ``LockRule`` judges what follows.
///
/// It tests each operation on free, held and expired locks, with three clients. A performs the operation, B is its
/// rival, and C checks afterwards that the lock still keeps others out.
struct LockSearch: Sendable {
    /// A command that a scene has missed four times by chance is hardly ever in all of so many controls.
    private static let controlsPerSituation: Int = 8

    var servers: SearchServers
    var library: LockLibrary
    /// The beginning of the names of all locks.
    var prefix: String
    var faults: [Verification.Fault] = Verification.Fault.allCases
    var accepted: [FindingName] = []
    var seed: UInt64 = 1
    /// How long the search may take before it leaves the optional scenes out.
    var budget: Duration = .zero
    /// Once the lock has failed, further scenes only add findings. The search goes on for at least this time in all.
    var afterFailure: Duration = .seconds(20)
    /// Whether all nodes are known to work. Otherwise a further absence could cost the majority.
    var areNodesWhole: Bool = true
    /// Whether a node can lose acknowledged writes when it restarts.
    var mayForget: Bool = false
    var runtime: any Runtime
    /// Called with the numbers of the played and the planned scenes.
    var watch: @Sendable (_ played: Int, _ planned: Int) -> Void = { _, _ in }

    func run() async throws -> SearchRecord {
        let progress: SearchProgress = SearchProgress(
            budget: budget, afterFailure: afterFailure, accepted: accepted, runtime: runtime, watch: watch)
        let runner: SceneRunner = SceneRunner(servers, prefix: prefix, progress: progress, runtime: runtime)
        var record: SearchRecord = try await runner.use { try await search(with: $0, progress) }
        record.skipped = progress.left
        return record
    }

    private func search(with runner: SceneRunner, _ progress: SearchProgress) async throws -> SearchRecord {
        var record: SearchRecord = SearchRecord(library: library, accepted: accepted)
        var setting: ScenePlay.Setting = ScenePlay.Setting(
            library: library,
            timing: SceneTiming(shortestLease: library.shortestLease, longestLease: library.longestLease), nodes: [])
        let situations: [Situation] = Situation.all(
            of: library, writes: library.issuesTokens || faults.contains(.pause))

        record.outcomes = try await runner.play(Situation.basic.map { Scene($0) }, setting)
        record.nodes = record.outcomes.reduce(Set()) { $0.union($1.nodes) }.sorted()
        guard record.isClean else {
            record.untested.append("all other scenes, because the lock fails without any fault")
            return record
        }
        for expiry in record.outcomes.compactMap(\.expiry) { setting.timing.observe(expiry: expiry) }
        record.outcomes += try await runner.play(situations.dropFirst(Situation.basic.count).map { Scene($0) }, setting)
        record.nodes = record.outcomes.reduce(Set()) { $0.union($1.nodes) }.sorted()
        setting.nodes = record.nodes
        let learned: [ScenePlay.Outcome] = record.outcomes.filter(\.hasPassed)

        if mayCutNodes(runner, &record) {
            let situations: [Situation] = learned.map(\.scene.situation)
            setting.bearsMinority = try await playOutages(situations, setting, runner, &record)
        }

        let plan: ScenePlan = ScenePlan(
            learned.map { ($0.scene.situation, $0.commands) },
            minorities: setting.bearsMinority ? ScenePlan.minorities(of: record.nodes) : [], faults: faults, seed: seed)
        let restarts: [Scene] = restarts(plan, &record)
        async let restarted: [ScenePlay.Outcome] = playOnNewServers(restarts, setting, progress)
        record.outcomes += try await runner.play(plan.required, optional: plan.optional, setting)
        record.outcomes += try await restarted
        // A library that prefers its fastest nodes may no longer use the one at which the command was learned.
        var tried: Set<Scene> = Set(record.outcomes.map(\.scene))
        for node in record.nodes {
            let moved: [Scene] = record.unplayed.map { scene in
                var scene: Scene = scene
                scene.strike?.point.node = node
                return scene
            }
            record.outcomes += try await runner.play(moved.filter { tried.insert($0).inserted }, setting)
        }
        let doubted: Set<Situation> = Set(record.unplayed.map(\.situation))
        let controls: [Scene] = situations.filter(doubted.contains)
            .flatMap { repeatElement(Scene($0), count: Self.controlsPerSituation) }
        record.controls = try await runner.play(controls, setting)
        return record
    }

    /// - Returns: Whether the library grants locks without each minority of its nodes.
    private func playOutages(
        _ situations: [Situation], _ setting: ScenePlay.Setting, _ runner: SceneRunner,
        _ record: inout SearchRecord
    ) async throws -> Bool {
        let free: Situation = Situation(.acquire, .free)
        let first: [Scene] = ScenePlan.splits(record.nodes) + ScenePlan.absences(in: free, nodes: record.nodes)
        let outcomes: [ScenePlay.Outcome] = try await runner.play(first, setting)
        record.outcomes += outcomes
        let absences: [ScenePlay.Outcome] = outcomes.filter { $0.scene.outage?.isAbsence == true }
        guard !absences.isEmpty, absences.allSatisfy(\.hasPassed) else { return false }
        let others: [Scene] = situations.filter { $0.start == .own && $0.mode == .exclusive }
            .flatMap { ScenePlan.absences(in: $0, nodes: record.nodes) }
        record.outcomes += try await runner.play(others, setting)
        return true
    }

    /// Notes in the record which nodes are not tested, and why.
    private func mayCutNodes(_ runner: SceneRunner, _ record: inout SearchRecord) -> Bool {
        let unused: [Int] = servers.nodes.indices.filter { !record.nodes.contains($0) }
        let silent: Set<Int> = runner.silentNodes
        if !unused.isEmpty {
            let cause: String = silent.isEmpty ? "which the library never used" : "unused or silent"
            record.untested.append("\(Story.names(unused)), \(cause)")
        }
        let reason: String? =
            if !areNodesWhole || !silent.isEmpty {
                "some nodes are out of order already"
            } else if library.isSession {
                "a lost connection ends a session"
            } else if !faults.contains(where: { $0 == .reset || $0 == .refuse || $0 == .ring }) {
                "--faults has no fault that cuts connections"
            } else { nil }
        guard record.nodes.count > 1 else { return false }
        if let reason { record.untested.append("absent nodes, because \(reason)") }
        return reason == nil
    }

    private func restarts(_ plan: ScenePlan, _ record: inout SearchRecord) -> [Scene] {
        guard faults.contains(.reset), !record.nodes.isEmpty else { return [] }
        guard servers.format == .redis, (try? ServerBinary.find()) != nil else {
            record.untested.append("restarts of nodes, which need Redis servers that can be started here")
            return []
        }
        let held: Situation = Situation(.acquire, .held)
        // With fewer than three nodes no lock can bear one that forgets.
        guard mayForget, record.nodes.count > 2 else {
            record.untested.append("a node that restarts without its data")
            return [Scene(held, outage: .restart)] + plan.restarts
        }
        return [Scene(held, outage: .restart)] + plan.restarts + [Scene(held, outage: .amnesia)]
    }

    /// The user's nodes must not be harmed, so the library gets as many new ones.
    private func playOnNewServers(
        _ scenes: [Scene], _ setting: ScenePlay.Setting, _ progress: SearchProgress
    ) async throws -> [ScenePlay.Outcome] {
        if scenes.isEmpty { return [] }
        return try await withLockNodes(servers.nodes.count, fsync: .always, runtime: runtime) { cluster in
            var setting: ScenePlay.Setting = setting
            setting.members = cluster.nodes
            var own: SearchServers = servers
            own.nodes = try Ground.given(cluster.nodeURLs)
            return try await SceneRunner(own, prefix: prefix, isSerial: true, progress: progress, runtime: runtime)
                .use { try await $0.play(scenes, setting) }
        }
    }
}
