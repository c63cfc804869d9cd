import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Runs that wait for a worker whose code fits their journal.
extension AgentRuns {
    /// Why the code of the last worker that has tried does not fit, for each of these runs that waits for other code.
    /// A run is left out if the store does not answer.
    public func misfits(among runs: [RunInfo]) async -> [(run: RunInfo, reason: String)] {
        await runs.filter { $0.status == .queued }.concurrentMap { run -> (run: RunInfo, reason: String)? in
            (try? await misfit(of: run.id)).map { (run, $0) }
        }.compactMap(\.self)
    }

    /// Nil unless the run waits for other code.
    package func misfit(of run: String) async throws(RunError) -> String? {
        let part: RunStore = try await store.holding(run)
        let fields: [RedisArgument] = [RunField.status, .job, .unfit, .misfit].map(\.argument)
        let reply: RedisReply = try await part.send(
            RedisCommand("HMGET", arguments: [RedisArgument(part.recordKey(run))] + fields))
        let values: [String] = (reply.array ?? []).compactMap(\.text)
        guard values.count == 4, values[0] == RunStatus.queued.rawValue, values[1] == values[2],
            let last = Int(values[3])
        else { return nil }
        // The reason may quote the run's data, so only the journal has it. Events may have come right after it.
        let entries: [RunEntry] = try await part.entries(of: run, after: max(0, last - 20), limit: min(last, 20))
        return entries.reversed().lazy.compactMap(\.event.misfit).first ?? "its journal has the reason"
    }

    /// Tells a person about one of ``misfits(among:)``.
    package static func advice(onMisfit run: String, of name: String, _ reason: String) -> String {
        "The run \(run) waits for a worker whose code of \(name) fits it, and nothing was undone. Deploy such code, "
            + "and the run goes on by itself. The last worker says: \(reason)"
    }
}

extension RunEvent {
    private static let misfitPrefix: String = "code that fits: "

    /// The entry with which a worker leaves a run to other code. It leaves out the traceback of an exception.
    package init(misfit reason: String) {
        let lines: [Substring] = reason.split(separator: "\n")
        let kept: [Substring] = lines.count > 1 ? [lines[0], lines[lines.count - 1]] : lines
        self = .waiting(Self.misfitPrefix + kept.joined(separator: ". "), isOutage: true)
    }

    var misfit: String? {
        guard case .waiting(let reason, true) = self else { return nil }
        return String(reason.trimmingPrefix(Self.misfitPrefix))
    }
}
