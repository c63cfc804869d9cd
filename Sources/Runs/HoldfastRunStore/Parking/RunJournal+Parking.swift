import HoldfastRedis
import HoldfastRuntime

extension RunJournal {
    /// Call this after the write that lets the run wait.
    package func park(_ parking: Parking) async {
        let arguments = ParkingScripts.Park.arguments {
            switch $0 {
            case .id: RedisArgument(run)
            case .job: RedisArgument(activation.job)
            case .kind: RedisArgument(parking.obstacle.kind.rawValue)
            case .tool: RedisArgument(parking.obstacle.tool)
            case .cause: RedisArgument(parking.cause)
            case .tenant: RedisArgument(parking.tenant)
            case .earliest: parking.probe.map { RedisArgument($0.earliest.seconds) } ?? ""
            case .latest: parking.probe.map { RedisArgument(min($0.latest, deadline ?? $0.latest).seconds) } ?? ""
            }
        }
        // After a failure the run's own alarm wakes it.
        _ = try? await store.call(ParkingScripts.park, arguments)
    }

    package func unpark() async throws(RunError) {
        _ = try await store.call(ParkingScripts.unpark, [RedisArgument(run)] + activation.arguments)
    }
}
