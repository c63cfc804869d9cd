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

    /// A right lock. The request for the scene's lock that follows a release times out, and so does its clean-up.
    /// The server is busy with the command, which is therefore still without a reply when the client gives up.
    /// The stall ends well within the 3 s after which a waiter is killed.
    private static let impatientAdapter = """
        import contextlib, protocol, redis
        serve, protocol.serve = protocol.serve, lambda adapter: None
        import queue_mistakes as q

        STALL = "repeat local t = redis.call(ARGV[3]) until t[1] * 1000 + t[2] / 1000 > now + 1500 "

        class Impatient(q.Locks):
            def open(self, nodes):
                self.node, self.hasty = protocol.connect(nodes[0], 30), protocol.connect(nodes[0], 0.2)

            def acquire(self, lock, ttl_ms):
                if lock == "scene" and self.node.delete("released"):
                    with contextlib.suppress(redis.TimeoutError):
                        self.hasty.eval(q.NOW + STALL + q.ADD, 1, lock, "left", 60_000, "TIME")
                return super().acquire(lock, ttl_ms)

            def release(self, lock, lease):
                super().release(lock, lease)
                if lock == "scene":
                    self.node.set("released", 1)

        serve(Impatient())
        """

    private static func play(_ scene: Scene, with adapter: String) async throws -> ScenePlay.Outcome {
        try await withPythonAdapter("-c '\(adapter)'", nodes: 1) { servers, library in
            let runtime = LiveRuntime()
            let timing = SceneTiming(shortestLease: nil, longestLease: .seconds(2))
            let setting = ScenePlay.Setting(library: library, timing: timing, nodes: [0])
            let cast = try await Cast(servers, prefix: "warm-up", runtime: runtime)
            let outcome = try await ScenePlay(scene, setting, cast: cast, lock: "scene", runtime: runtime).play()
            await cast.close()
            return outcome
        }
    }

    @Test(arguments: [nil, Scene.Disturbance.release])
    func aWaiterBehindAStalledReleaseHasMissedNoTurn(disturbance: Scene.Disturbance?) async throws {
        let point = Scene.Point(node: 0, ordinal: 0, direction: .request)
        let scene = Scene(Situation(.wait, .held), disturbance.map { Scene.Strike(point: point, disturbance: $0) })
        let outcome = try await Self.play(scene, with: Self.adapter)
        #expect(!outcome.commands.isEmpty, "A has not waited: \(outcome)")
        if case .breach = outcome.ending { Issue.record("\(outcome.story)") }
    }

    @Test(arguments: [Situation(.acquire, .free), Situation(.wait, .held)])
    func aKeyThatATimeoutHasLeftDecidesNothing(situation: Situation) async throws {
        let outcome = try await Self.play(Scene(situation), with: Self.impatientAdapter)
        #expect(outcome.doubt?.contains("timed out") == true, "\(outcome)")
    }
}
