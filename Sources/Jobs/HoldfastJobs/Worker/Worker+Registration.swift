import Foundation
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Registers in the first partition, which decides who has a name. The heartbeats do it in the others.
    /// - Throws: ``JobsError`` with `nameInUse` or `redis`.
    func register() async throws(JobsError) {
        let left: Duration
        do {
            try await partitions[0].keys.checkServer(of: client)
            try await client.recordLayout()
            left = try await sendRegistration(to: partitions[0])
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
    private func sendRegistration(to partition: WorkerPartition) async throws(RedisError) -> Duration {
        try await StoreFormat(partition.client, partition.keys).migrate()
        let host = client.runtime.hostName
        let fields: [(WorkerField, String)] = [
            (.queues, queues.map(\.text).joined(separator: ",")), (.pid, String(client.runtime.processID)),
            (.hostname, host), (.address, host), (.version, "holdfast"), (.language, "Swift 6"),
            (.state, "idle"), (.successes, "0"), (.failures, "0"), (.workingTime, "0"),
            (.format, String(StoredFormat.current)), (.liveness, state.withLock { $0.livenessLock?.identity } ?? ""),
        ]
        var arguments = JobScripts.Register.arguments {
            switch $0 {
            case .worker: RedisArgument(name)
            case .instance: RedisArgument(instanceID)
            case .staysListed: RedisArgument(WorkerConfiguration.staysListed)
            case .keepsName: keepsName
            case .queueCount: RedisArgument(queues.count)
            }
        }
        arguments += queueArguments(queues)
        for (field, value) in fields { arguments += [field.argument, RedisArgument(value)] }
        let reply = try await partition.run(JobScripts.register, arguments)
        return .milliseconds(reply.integer ?? 0)
    }

    private var keepsName: RedisArgument { RedisArgument("\(configuration.keepsName.seconds)") }

    /// Keeps the worker on RQ's lists, and registers it again if its record is gone.
    func sendHeartbeats(to partition: WorkerPartition) async {
        let isFirst: Bool = partition.index == 0
        // If this fails, the next heartbeat finds no record.
        if !isFirst { _ = try? await sendRegistration(to: partition) }
        while !Task.isCancelled {
            do { try await client.runtime.sleep(for: configuration.heartbeatInterval) } catch { return }
            let state = state.withLock { $0.machine.isIdle } ? "idle" : "busy"
            do {
                let arguments = JobScripts.Heartbeat.arguments {
                    switch $0 {
                    case .worker: RedisArgument(name)
                    case .instance: RedisArgument(instanceID)
                    case .staysListed: RedisArgument(WorkerConfiguration.staysListed)
                    case .keepsName: keepsName
                    case .state: RedisArgument(state)
                    }
                }
                let reply = try await partition.client.runSplitTolerant(
                    JobScripts.heartbeat, arguments: [partition.prefix] + arguments)
                if reply.integer == 0, try await sendRegistration(to: partition) != .zero, isFirst {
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
    func deregister(from partition: WorkerPartition) async {
        // One shard that is away must not delay the end.
        guard partitions.count == 1 || (try? partition.client.serverInfo()) != nil else { return }
        do {
            try await returnLostTakes(in: partition)
            let arguments = JobScripts.Deregister.arguments {
                switch $0 {
                case .worker: RedisArgument(name)
                case .instance: RedisArgument(instanceID)
                }
            }
            try await partition.run(JobScripts.deregister, arguments + queueArguments(queues))
        } catch {
            emit(.troubled(error))
        }
    }
}
