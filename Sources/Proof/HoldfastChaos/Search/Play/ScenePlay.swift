import HoldfastCluster
import HoldfastRuntime

/// Plays one scene with three clients: A makes the operation, B is its rival, and C tests whether the lock excludes.
///
/// The extensions have its parts in their order: the set-up, the strike and the aftermath.
final class ScenePlay {
    /// The facts that all scenes of a search share.
    struct Setting: Sendable {
        var library: LockLibrary
        var timing: SceneTiming
        /// The nodes that the library uses.
        var nodes: [Int]
        /// Whether the library has shown that it works without a minority of its nodes.
        var bearsMinority: Bool = false
        /// The servers, if they may be restarted.
        var members: [ClusterMember] = []
    }

    enum Ending: Error, Sendable {
        case passed
        case breach(Breach)
        /// A lease ended too early or an adapter did not answer, so that the scene has shown nothing.
        case inconclusive(String)
        /// The operation has not sent the command that was to be disturbed.
        case unreached
        /// The library cannot play the scene, which the text describes.
        case unsupported(String)
    }

    struct Outcome: Sendable {
        var scene: Scene
        var ending: Ending
        /// Told only of a breach.
        var story: [String]
        /// The commands of A's operation.
        var commands: [ScenePlan.Command]
        /// The nodes to which any of the clients has sent a command.
        var nodes: Set<Int>
        /// The time from the grant to a client that then stood still, until the next grant.
        var expiry: Duration?
        /// The names of all commands that the clients have sent.
        var seen: Set<String> = []
    }

    /// A grant that its client has not released.
    struct Grant {
        let client: Contender
        let tenure: Int
        let lease: String?
        let isLong: Bool
    }

    let scene: Scene
    let setting: Setting
    let cast: Cast
    let lock: String
    let runtime: any Runtime
    var tenures: Tenures = Tenures()
    var grants: [Grant] = []
    var story: Story = Story()
    /// Whether A's operation is under way. Its result may end a tenure at an earlier time, so nothing is judged yet.
    var isOperating: Bool = false
    /// The client that has released the lock last, and the time until which its lease would have lasted.
    var lastRelease: (client: String, until: Instant)?
    /// When A's operation began.
    var began: Instant
    /// When the scene last stopped keeping A from the lock: it let A go on, or a rival released the lock.
    var unblocked: Instant?
    var learned: [ScenePlan.Command] = []
    var expiry: Duration?

    var a: Contender { cast.a }
    var b: Contender { cast.b }
    var c: Contender { cast.c }
    var situation: Situation { scene.situation }
    var timing: SceneTiming { setting.timing }
    var library: LockLibrary { setting.library }

    init(_ scene: Scene, _ setting: Setting, cast: Cast, lock: String, runtime: any Runtime) {
        self.scene = scene
        self.setting = setting
        self.cast = cast
        began = runtime.now
        self.lock = lock
        self.runtime = runtime
    }

    /// - Throws: ``ChaosError`` if the adapter breaks the protocol, `CancellationError`.
    func play() async throws -> Outcome {
        var ending: Ending = .passed
        do {
            try await cast.prepare(setting, away: beyondRival)
            if situation.hasLocalRival {
                try await meetLocalRival()
            } else {
                try await setUp()
                try await operate()
            }
            try await checkExclusion()
            try await checkAvailability()
            try await checkRecovery(of: [a])
        } catch let breach as Breach {
            ending = doubt(about: breach).map(Ending.inconclusive) ?? .breach(blamed(breach))
        } catch let early as Ending {
            ending = early
        }
        var lines: [String] = []
        if case .breach(let breach) = ending { lines = story.lines(lock: lock) + [breach.evidence] }
        let nodes: Set<Int> = Set([a, b, c].flatMap { $0.tap.commands.map(\.node) })
        let seen = Set([a, b, c].flatMap { $0.tap.commands.map(\.text.name) })
        try await tidy()
        return Outcome(
            scene: scene, ending: ending, story: lines, commands: learned, nodes: nodes, expiry: expiry, seen: seen)
    }

    /// A request that has timed out may leave a key for a whole lease, also in a right lock.
    private func doubt(about breach: Breach) -> String? {
        guard breach.rule.isLiveness, let client = [a, b, c].first(where: { $0.isRunning && $0.tap.hasTimedOut })
        else { return nil }
        return "a request of \(client.name) timed out: the machine may be too busy, or the adapter's timeout too short"
    }

    /// Two holders are the work of a former holder, if its release or extension has come between them.
    private func blamed(_ breach: Breach) -> Breach {
        let isLate: Bool = situation.start != .own || scene.strike.map { !$0.disturbance.isBrief } ?? false
        guard breach.rule == .twoHolders, [.release, .extend].contains(situation.operation), isLate else {
            return breach
        }
        return Breach(.formerHolder, breach.evidence)
    }

    private func tidy() async throws {
        for client in [a, b, c] {
            _ = client.tap.disarm()
            client.resume()
        }
        try await a.heal()
        if let held = a.tap.held { try await a.deliver(to: a.tap.commands[held].node) }
        for grant in grants where grant.client.isRunning { _ = await grant.client.ask(request(.release, for: grant)) }
    }
}
