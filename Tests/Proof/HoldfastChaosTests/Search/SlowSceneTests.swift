import HoldfastRuntime
import TestTags
import Testing

@testable import HoldfastChaos

/// A scene that is slow must not blame the lock.
@Suite(.timeLimit(.minutes(2)), .lane(.heavy)) struct SlowSceneTests {
    /// A right lock. A release of the scene's lock takes until the lease has ended, as it does when a server stalls.
    private static let adapter = """
        import time, protocol
        serve, protocol.serve = protocol.serve, lambda adapter: None
        from queue_mistakes import Locks

        class Stalling(Locks):
            def release(self, lock, lease):
                while lock == "scene" and (self.node.zscore(lock, lease) or 0) > time.time() * 1000:
                    time.sleep(0.01)
                super().release(lock, lease)

        serve(Stalling())
        """

    @Test(arguments: [nil, Scene.Disturbance.release])
    func aWaiterBehindAStalledReleaseHasMissedNoTurn(disturbance: Scene.Disturbance?) async throws {
        let runtime = LiveRuntime()
        let point = Scene.Point(node: 0, ordinal: 0, direction: .request)
        let scene = Scene(Situation(.wait, .held), disturbance.map { Scene.Strike(point: point, disturbance: $0) })
        let outcome = try await withPythonAdapter("-c '\(Self.adapter)'", nodes: 1) { servers, library in
            let timing = SceneTiming(shortestLease: nil, longestLease: .seconds(2))
            let setting = ScenePlay.Setting(library: library, timing: timing, nodes: [0])
            let cast = try await Cast(servers, prefix: "warm-up", runtime: runtime)
            let outcome = try await ScenePlay(scene, setting, cast: cast, lock: "scene", runtime: runtime).play()
            await cast.close()
            return outcome
        }
        #expect(!outcome.commands.isEmpty, "A has not waited: \(outcome)")
        if case .breach = outcome.ending { Issue.record("\(outcome.story)") }
    }
}
