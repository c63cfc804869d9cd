import HoldfastRuntime
import Synchronization

/// Lets a crash cancel the task of one caller.
final class RunningParts: Sendable {
    private let stops: Mutex<[RacePart: OneShot<Void>]> = .init([:])

    func run(_ part: RacePart, _ body: @escaping @Sendable () async -> PartResult) async -> PartResult {
        let stop = OneShot<Void>()
        stops.withLock { $0[part] = stop }
        return await withTaskGroup(of: PartResult.self) { group in
            group.addTask {
                defer { stop.resolve(()) }
                return await body()
            }
            await stop.value { stop.resolve(()) }
            group.cancelAll()
            return await group.next() ?? PartResult()
        }
    }

    func cancel(_ caller: Racer) { stops.withLock { $0[RacePart(caller)] }?.resolve(()) }
}
