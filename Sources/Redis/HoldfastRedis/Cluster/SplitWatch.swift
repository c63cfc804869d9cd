import HoldfastRuntime
import Synchronization

/// Keeps asking the shards of a cluster the questions of a ``SplitSurvey``, and tells a ``SplitGuard`` the result.
final class SplitWatch: Sendable {
    private static let interval: Duration = .milliseconds(400)
    private static let shortestInterval: Duration = .milliseconds(50)
    /// The last answer of a shard stands if the shard goes down, so a guard that rests still gets surveys. The pause
    /// between them is this long for each command of a survey, so that the rate of commands is the same in any cluster.
    private static let restForCommand: Duration = .milliseconds(500)

    private struct Probes {
        /// Those that the present survey has used, by id and address.
        var used: [String: NodeProbe] = [:]
        var unused: [String: NodeProbe] = [:]
    }

    private let configuration: RedisConfiguration
    private let transport: any ByteTransport
    private let runtime: any Runtime
    private let probes: Mutex<Probes> = Mutex(Probes())

    init(_ configuration: RedisConfiguration, transport: any ByteTransport, runtime: any Runtime) {
        (self.configuration, self.transport, self.runtime) = (configuration, transport, runtime)
    }

    func run(reportingTo splits: SplitGuard) async {
        var survey: SplitSurvey = SplitSurvey()
        await splits.demand.wait()
        while !Task.isCancelled {
            let (began, topology): (Instant, SplitSurvey.Topology) = (runtime.now, splits.topology)
            let results: [(question: SplitSurvey.Question, slots: Set<Int>?)] =
                await SplitSurvey.questions(topology).concurrentMap { (question: $0, slots: await self.answer($0)) }
            // A cancelled question looks like a shard that is down.
            if Task.isCancelled { break }
            splits.record(survey.record(results), in: topology, began: began)
            await closeUnusedProbes()
            try? await runtime.sleep(until: began.advanced(by: Self.shortestInterval))
            await splits.demand.wait(until: began.advanced(by: Self.interval), runtime)
            guard splits.rest() else { continue }
            let commands: Int = results.reduce(0) { $0 + $1.question.slots.count }
            await splits.demand.wait(until: began.advanced(by: Self.restForCommand * commands), runtime)
        }
        probes.withLock { probes in
            let used: [String: NodeProbe] = exchange(&probes.used, with: [:])
            probes.unused.merge(used) { $1 }
        }
        await closeUnusedProbes()
    }

    private func answer(_ question: SplitSurvey.Question) async -> Set<Int>? {
        let ask: @Sendable (ClusterNode) async -> Set<Int>? = { node in
            await self.probe(of: node).slotsWithKeys(among: question.slots, of: node)
        }
        if let slots = await ask(question.primary) { return slots }
        let answers: [Set<Int>] = await question.replicas.concurrentMap(ask).compactMap(\.self)
        return answers.isEmpty ? nil : Set(answers.joined())
    }

    private func probe(of node: ClusterNode) -> NodeProbe {
        let name: String = "\(node.id) \(node.address)"
        return probes.withLock { probes in
            let probe: NodeProbe =
                probes.unused.removeValue(forKey: name)
                ?? NodeProbe(configuration.direct(to: node.address), transport: transport, runtime: runtime)
            probes.used[name] = probe
            return probe
        }
    }

    private func closeUnusedProbes() async {
        let unused: [NodeProbe] = probes.withLock { probes in
            defer { probes = Probes(unused: probes.used) }
            return Array(probes.unused.values)
        }
        guard !unused.isEmpty else { return }
        // A cancelled task must still close its connections properly.
        try? await runtime.shielded { for probe in unused { await probe.close() } }
    }
}
