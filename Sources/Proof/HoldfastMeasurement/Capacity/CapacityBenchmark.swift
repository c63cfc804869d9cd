import Foundation
import HoldfastHistory
import HoldfastRedis
import HoldfastRuntime

/// The course of a search for the capacity: single operations first, then a stage for each rate of a
/// ``CapacitySearch``.
package struct CapacityBenchmark: Sendable {
    /// So many stages may try to confirm one rate.
    private static let mostConfirmations: Int = 12

    private let servers: BenchServers
    private let limit: Duration?
    private let ceiling: Double
    private let span: Duration
    private let thresholds: [Threshold]
    private let acceptsPartial: Bool
    private let machine: MachineFacts
    private let view: BenchView
    private let runtime: any Runtime = LiveRuntime()

    /// - Parameters:
    ///   - limit: The highest p99 that holds; nil chooses one that fits the work.
    ///   - span: The length of a stage, unless the work is slow. A confirmation takes three times as long.
    ///   - acceptsPartial: Whether one such stage confirms a rate, however few operations it has.
    package init(
        on servers: BenchServers, limit: Duration?, ceiling: Double, span: Duration, thresholds: [Threshold],
        acceptsPartial: Bool, machine: MachineFacts, showsProgress: Bool
    ) {
        self.servers = servers
        self.limit = limit
        self.ceiling = ceiling
        self.span = span
        self.thresholds = thresholds
        self.acceptsPartial = acceptsPartial
        self.machine = machine
        view = BenchView(isShown: showsProgress)
    }

    /// What a person must know before the search executes their own work.
    package func warning(about load: any OpenLoad, on server: String) -> String {
        "The workers of \(server) will execute \(load.traits.description) up to \(BenchText.amount(ceiling)) times a "
            + "second, for a minute or more. Each execution has its real effects, and other work will have to wait."
    }

    /// - Returns: The stages so far if the task is cancelled.
    /// - Throws: ``CapacityError`` if the work fails without a load or does not end, and errors of the store.
    package func run(_ load: any OpenLoad) async throws -> CapacityReport {
        let states = try await servers.states()
        var report = CapacityReport(load.traits, ceiling: ceiling, servers: states, machine: machine)
        var runner = StageRunner(load, runtime: runtime)
        do {
            try await servers.withClients { clients in
                let live = zip(states, clients).compactMap { state, client in
                    client.flatMap { state.answers == true && !state.isDown ? (state, $0) : nil }
                }
                try await search(with: &runner, on: live, &report)
            }
        } catch {
            try view.clear()
            guard Task.isCancelled else {
                throw runner.note.map { CapacityError(description: "\(error). \($0)") } ?? error
            }
            report.isInterrupted = true
        }
        try view.clear()
        report.conclude(offered: runner.offered, leftovers: runner.note, thresholds)
        return report
    }

    private func search(
        with runner: inout StageRunner, on live: [(state: ServerState, client: RedisClient)],
        _ report: inout CapacityReport
    ) async throws {
        let traits = runner.load.traits
        let workers = try await runner.shared?.workers() ?? [:]
        var idle = try await view.showing("single \(traits.kind.rawValue)") { try await measureAlone(&runner) }
        await measureServers(live, &idle)
        let usual = traits.kind == .locks ? idle.whole - idle.working : idle.whole
        let limit = limit ?? Self.usualLimit(for: idle.whole)
        (report.limit, report.idle) = (limit, idle)
        // The partitions of one shard report the same time.
        let meters = live.flatMap { server in server.client.partitions.map { (role: server.state.role, client: $0) } }
        var search = CapacitySearch(from: min(100, 0.5 / max(1e-6, idle.whole.seconds)), ceiling: ceiling)
        while let (rate, phase) = search.next {
            let evidence = RateEvidence(for: rate, in: report.stages)
            var length = max(span, idle.whole * 5, .seconds(3 / rate))
            if phase == .confirming {
                // Longer stages show a slow backlog, and shorter ones end sooner if the rate does not hold.
                let grown = length * 3 * pow(1.5, Double(evidence.confirmations.count))
                length = max(length * 3, min(grown, .seconds(Double(evidence.needed - evidence.samples + 1) / rate)))
            }
            let title = "\(BenchText.amount(rate)) \(traits.kind.rawValue) a second for \(length.shown) (\(phase))"
            let start = runtime.wallTime
            var (operations, use) = try await view.showing(title, isNoted: true) {
                try await runner.run(rate: rate, for: length, patience: max(patience, length * 5)) {
                    try await ResourceUse.during(meters, runtime, $0)
                }
            }
            try Task.checkCancellation()
            use.deadWorkers = try await runner.shared?.dead(among: workers) ?? []
            use.commitLock = await runner.shared?.busiestCommitLock(since: start) ?? 0
            let stage = CapacityStage(
                rate: rate, phase: phase, operations, use: use, kind: traits.kind, limit: limit, usual: usual,
                followUps: (runner.followUps, idle.followUps))
            report.stages.append(stage)
            view.note("\(title): \(stage.verdict.rawValue), p99 \(stage.latency.percentile(99)?.shown ?? "unknown")")
            if phase == .confirming {
                weigh(rate, &search, &report)
            } else {
                search.record(held: stage.verdict == .held)
            }
            if report.checklist != nil { break }
        }
    }

    /// Judges a rate after a stage that has tried to confirm it. The report gets a checklist when the search ends so.
    private func weigh(_ rate: Double, _ search: inout CapacitySearch, _ report: inout CapacityReport) {
        let evidence = RateEvidence(for: rate, in: report.stages)
        if evidence.finding == .broken {
            return report.stages.last?.isWorkSlow == true ? search.recordSlowWork() : search.record(held: false)
        }
        // Further stages could not save a threshold that asks for a higher rate.
        let load = BenchPage.Load(name: "", perSecond: rate, latencies: Latencies())
        let isMissed = thresholds.contains { $0.judgesRate && !$0.judge(load).passed }
        let isEnough = isMissed || acceptsPartial && evidence.misses * 100 <= evidence.samples
        guard evidence.finding == .holds || isEnough || evidence.confirmations.count >= Self.mostConfirmations else {
            return
        }
        report.settle(on: rate, evidence, acceptsPartial: acceptsPartial)
    }

    private var patience: Duration { max(.seconds(60), (limit ?? .zero) * 10) }

    /// Makes six operations one after the other, or two slow ones. The first opens connections and does not count.
    private func measureAlone(_ runner: inout StageRunner) async throws -> Bottleneck.Idle {
        var times: [Bottleneck.Idle] = []
        while times.count < (times.last?.whole ?? .zero > .seconds(1) ? 2 : 6) {
            let one = try await runner.run(rate: 1, for: .seconds(1), patience: patience) { try await $0() }.operations[
                0]
            switch one.outcome {
            case .done(let began, let ended, _):
                var time = Bottleneck.Idle(
                    whole: one.due.duration(to: ended) + runner.followUps, working: began.duration(to: ended))
                time.followUps = runner.followUps
                times.append(time)
            case .failed(let reason): throw CapacityError(description: "the work fails without any load: \(reason)")
            case .omitted: throw CapacityError(description: "this machine is too busy to begin any work")
            case nil: preconditionFailure("a stage returns when all its operations have ended")
            }
        }
        return times.dropFirst().sorted { $0.whole < $1.whole }[(times.count - 1) / 2]
    }

    /// A lock waits for a majority of the nodes, and a run for the store and that majority in turn.
    private func measureServers(
        _ live: [(state: ServerState, client: RedisClient)], _ idle: inout Bottleneck.Idle
    ) async {
        var syncs: [Duration] = []
        for (state, client) in live {
            // The users of lock nodes may be limited to keys with this prefix.
            let key = client.configuration.key("holdfast:bench-reference")
            let command = RedisCommand("SET", RedisArgument(key), "1", "PX", 1000)
            let write = state.fsync == "always" ? await ServerState.shortestTime(of: command, on: client) : nil
            syncs.append(max(.zero, (write ?? .zero) - (state.ping ?? .zero)))
        }
        func decisive(_ times: [Duration]) -> Duration {
            let isStore = live.map { $0.state.role == servers.store?.role }
            let ofNodes = zip(times, isStore).filter { !$1 }.map(\.0).sorted()
            let ofMajority = ofNodes.prefix(servers.nodes.count / 2 + 1).last ?? .zero
            return max(ofMajority, zip(times, isStore).first { $1 }?.0 ?? .zero)
        }
        idle.roundTrip = decisive(live.map { $0.state.roundTrip ?? .zero })
        idle.sync = decisive(syncs)
    }

    /// The first of 100 ms, 200 ms, 500 ms, 1 s and so on that is three times the time of an operation without a load.
    package static func usualLimit(for alone: Duration) -> Duration {
        var decade = Duration.milliseconds(100)
        while true {
            if let limit = [decade, decade * 2, decade * 5].first(where: { $0 >= alone * 3 }) { return limit }
            decade *= 10
        }
    }
}
