import Foundation
import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// - Throws: ``JobsError`` with `nameInUse` or `redis`.
    func register() async throws(JobsError) {
        let left: Duration
        do {
            try await keys.checkServer(of: client)
            left = try await sendRegistration()
        } catch {
            throw JobsError(error)
        }
        guard left == .zero else {
            let seconds = (left.milliseconds + 999) / 1000
            throw JobsError(
                .nameInUse,
                "a live worker already has the name \(name). Choose another name. If that worker has crashed, wait "
                    + "\(seconds) s")
        }
    }

    /// - Returns: For how long another worker still has this name; zero if this worker has it now.
    private func sendRegistration() async throws(RedisError) -> Duration {
        let process = ProcessInfo.processInfo
        let host = process.hostName
        let fields: [(String, String)] = [
            ("queues", queues.map(\.text).joined(separator: ",")), ("pid", String(process.processIdentifier)),
            ("hostname", host), ("ip_address", host), ("version", "holdfast"), ("python_version", "Swift 6"),
            ("state", "idle"), ("successful_job_count", "0"), ("failed_job_count", "0"), ("total_working_time", "0"),
        ]
        var arguments = [
            prefix, RedisArgument(name), RedisArgument(instanceID), RedisArgument(WorkerConfiguration.staysListed),
            keepsName, RedisArgument(queues.count),
        ]
        arguments += queueArguments(queues)
        for (field, value) in fields { arguments += [RedisArgument(field), RedisArgument(value)] }
        let reply = try await client.run(JobScripts.register, keys: [], arguments: arguments, idempotent: true)
        return .milliseconds(reply.integer ?? 0)
    }

    private var keepsName: RedisArgument { RedisArgument("\(configuration.keepsName.seconds)") }

    /// Keeps the worker on RQ's lists, and registers it again if its record is gone.
    func sendHeartbeats() async {
        while !Task.isCancelled {
            do { try await client.runtime.sleep(for: configuration.heartbeatInterval) } catch { return }
            let state = state.withLock { $0.machine.isIdle } ? "idle" : "busy"
            do {
                let reply = try await client.run(
                    JobScripts.heartbeat, keys: [],
                    arguments: [
                        prefix, RedisArgument(name), RedisArgument(instanceID),
                        RedisArgument(WorkerConfiguration.staysListed), keepsName, RedisArgument(state),
                    ], idempotent: true)
                if reply.integer == 0, try await sendRegistration() != .zero {
                    // Two workers of one name share a list of executions, and each would return the other's jobs.
                    self.state.withLock { $0.isReplaced = true }
                    shutdown(atOnce: true)
                    return
                }
            } catch {
                emit(.troubled(error))
            }
        }
    }

    /// Returns the jobs of lost replies, and takes the worker off RQ's lists. If this fails, the leases and the record
    /// expire by themselves.
    func deregister() async {
        do {
            try await returnLostTakes()
            try await client.run(
                JobScripts.deregister, keys: [],
                arguments: [prefix, RedisArgument(name), RedisArgument(instanceID)] + queueArguments(queues),
                idempotent: true)
        } catch {
            emit(.troubled(error))
        }
    }
}
