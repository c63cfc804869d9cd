import Foundation
import HoldfastRuntime
import Synchronization

/// Plays scenes side by side, each on a lock of its own, and repeats those that have shown nothing.
final class SceneRunner: Sendable {
    private struct State {
        var casts: [Cast] = []
        var locks: Int = 0
    }

    /// Scenes mostly wait for leases. But each has three processes, and these need processor time.
    private static let widths: ClosedRange<Int> = 3...min(12, 4 * ProcessInfo.processInfo.activeProcessorCount)
    private static let scenesPerCast: Int = 5
    private static let mostMisses: Int = 4
    /// A library may choose a majority by the name of the lock, so almost half of all names avoid a given node.
    private static let mostOtherNames: Int = 16
    /// How often a scene that shows nothing is repeated with more time: beside others, and then alone.
    private static let mostRelaxations: (beside: Int, alone: Int) = (2, 6)

    private let servers: SearchServers
    private let prefix: String
    private let isSerial: Bool
    private let runtime: any Runtime
    private let progress: SearchProgress
    /// Dozens of slow adapters that start at once would all miss their deadline, and would starve the scenes.
    private let starts: AsyncSemaphore = AsyncSemaphore(
        permits: max(1, ProcessInfo.processInfo.activeProcessorCount / 2))
    private let state: Mutex<State> = Mutex(State())

    /// - Parameters:
    ///   - prefix: The beginning of the names of all locks.
    ///   - isSerial: Whether the scenes change their servers. They then take turns, and end with the first breach.
    init(
        _ servers: SearchServers, prefix: String, isSerial: Bool = false, progress: SearchProgress, runtime: any Runtime
    ) {
        self.servers = servers
        self.prefix = prefix
        self.isSerial = isSerial
        self.runtime = runtime
        self.progress = progress
    }

    /// Ends all clients when `body` has ended.
    func use<Value>(_ body: (SceneRunner) async throws -> Value) async throws -> Value {
        let result: Result<Value, any Error>
        do { result = .success(try await body(self)) } catch { result = .failure(error) }
        _ = await state.withLock { $0.casts }.concurrentMap { await $0.close() }
        do { return try result.get() } catch let broken as AdapterProcess.Broken {
            throw ChaosError(broken.description).quoting(log: servers.log)
        }
    }

    /// The nodes that have never answered the first client.
    var silentNodes: Set<Int> { state.withLock { $0.casts.first }?.a.silent ?? [] }

    /// - Parameter optional: Scenes that follow the others while there is time. They leave no verdict undecided.
    /// - Returns: The outcomes of the scenes that were played, in their order.
    func play(
        _ scenes: [Scene], optional: [Scene] = [], _ setting: ScenePlay.Setting
    ) async throws -> [ScenePlay.Outcome] {
        let all: [Scene] = scenes + optional
        progress.plan(all.count)
        let next: Counter = Counter()
        let outcomes: [[(Int, ScenePlay.Outcome)]] = try await casts(for: all.count).concurrentMap { [self] cast in
            // When one cast ends early, the others end too.
            defer { next.value.store(all.count, ordering: .relaxed) }
            try await starts.withPermit {
                let place: Int = next.value.load(ordering: .relaxed)
                if place < (progress.hasTime ? all.count : scenes.count), !progress.isOver { try await cast.start() }
            }
            var outcomes: [(Int, ScenePlay.Outcome)] = []
            while case let place = next.value.add(1, ordering: .relaxed).oldValue, place < all.count {
                guard place < scenes.count || progress.hasTime,
                    let outcome = try await decide(all[place], setting, cast, relaxations: Self.mostRelaxations.beside)
                else { break }
                if place >= scenes.count, outcome.doubt != nil { continue }
                outcomes.append((place, outcome))
                progress.notePlayed()
                if isSerial, case .breach = outcome.ending { break }
            }
            return outcomes
        }
        return try await repeatUndecided(outcomes.joined().sorted { $0.0 < $1.0 }.map(\.1), setting)
    }

    /// The scenes themselves keep a machine busy, so those that have shown nothing get it for themselves. If one still
    /// shows nothing, there is no verdict anyway.
    private func repeatUndecided(
        _ outcomes: [ScenePlay.Outcome], _ setting: ScenePlay.Setting
    ) async throws -> [ScenePlay.Outcome] {
        var outcomes: [ScenePlay.Outcome] = outcomes
        for place in outcomes.indices where outcomes[place].doubt != nil {
            guard let cast = state.withLock({ $0.casts.first }),
                let outcome = try await decide(
                    outcomes[place].scene, setting, cast, relaxations: Self.mostRelaxations.alone)
            else { break }
            outcomes[place] = outcome
            if outcome.doubt != nil { break }
        }
        return outcomes
    }

    private final class Counter: Sendable {
        let value: Atomic<Int> = Atomic(0)
    }

    private func casts(for scenes: Int) async throws -> [Cast] {
        let wanted: Int = min(max(scenes / Self.scenesPerCast, Self.widths.lowerBound), Self.widths.upperBound)
        let width: Int = min(scenes, isSerial ? 1 : wanted)
        while case let count = state.withLock({ $0.casts.count }), count < width {
            let cast: Cast = try await Cast(servers, prefix: "\(prefix)warm-up-\(count + 1)", runtime: runtime)
            state.withLock { $0.casts.append(cast) }
        }
        return state.withLock { $0.casts }
    }

    /// Something that fails to happen counts only if it fails again, with longer leases and waits.
    /// - Returns: Nil if the search is over.
    private func decide(_ scene: Scene, _ setting: ScenePlay.Setting, _ cast: Cast, relaxations most: Int) async throws
        -> ScenePlay.Outcome?
    {
        var setting: ScenePlay.Setting = setting
        var misses: Int = 0
        var otherNames: Int = 0
        var relaxations: Int = 0
        var isSuspected: Bool = false
        while !progress.isOver {
            try Task.checkCancellation()
            let play: ScenePlay = ScenePlay(scene, setting, cast: cast, lock: nextLock(), runtime: runtime)
            let outcome: ScenePlay.Outcome = try await play.play()
            switch outcome.ending {
            case .passed, .unsupported: return outcome
            case .unreached where otherNames < Self.mostOtherNames && Self.usedOnlyOtherNodes(outcome):
                otherNames += 1
                continue
            case .unreached:
                misses += 1
                if misses == Self.mostMisses || scene.loss != nil { return outcome }
                if misses == Self.mostMisses - 1, scene.outlastsLease, scene.situation.start == .own {
                    setting.timing = setting.timing.stretched
                }
                continue
            case .inconclusive:
                if relaxations >= most { return outcome }
            case .breach(let breach):
                let name: FindingName = FindingName(breach.rule, in: scene.situation)
                if isSuspected || !breach.rule.isLiveness { progress.confirm(name) }
                if progress.isConfirmed(name) { return outcome }
                isSuspected = true
            }
            relaxations += 1
            setting.timing = setting.timing.relaxed
        }
        return nil
    }

    private static func usedOnlyOtherNodes(_ outcome: ScenePlay.Outcome) -> Bool {
        guard let node = outcome.scene.strike?.point.node, outcome.scene.disturbances == 1 else { return false }
        return !outcome.commands.isEmpty && outcome.commands.allSatisfy { $0.node != node }
    }

    private func nextLock() -> String {
        state.withLock { state in
            state.locks += 1
            // No name may be the beginning of another one, because libraries add suffixes of their own.
            return "\(prefix)scene-\(state.locks)-lock"
        }
    }
}
