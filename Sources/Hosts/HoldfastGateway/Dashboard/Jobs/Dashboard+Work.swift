import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime

/// Is work flowing?
extension Dashboard {
    /// The most queues, and workers, on the page.
    private static let mostRows = 200
    /// The most failed jobs that are sorted into groups, of all queues together.
    private static let mostFailed = 1000

    private static func rest(of count: Int) -> Markup {
        .when(count > mostRows, "<p class=\"quiet\">\(mostRows) of \(count.grouped). List all with: holdfast info</p>")
    }

    @Sendable func work(_ call: Call) async throws -> Page {
        let overview = try await JobsOverview.read(services.store, keys: services.keys)
        let mayOperate = call.caller.scopes.contains(.operate)
        var groups: [FailureGroup] = []
        let failing = overview.queues.filter { $0.counts.failed > 0 }.prefix(Self.mostRows)
        let share: Int = Self.mostFailed / max(1, failing.count)
        for queue in failing {
            guard let name = try? QueueName(queue.name) else { continue }
            let failed = try await services.jobs.failed(name, limit: share)
            groups += FailureGroup.groups(failed, in: queue.name)
        }
        groups.sort { $0.jobs.count > $1.jobs.count }
        let sampled: Set<String> = Set(failing.filter { $0.counts.failed > share }.map(\.name))
        let hasRoutedRuns: Bool = overview.queues.contains { $0.counts.queued > 0 && $0.servedName != $0.name }
        let queued: [RunInfo] = hasRoutedRuns ? (try? await services.runs.list([.queued])) ?? [] : []
        let verdict = WorkVerdict(overview, unserved: await services.runs.unserved(among: queued))
        let view = WorkView(now: services.runtime.wallTime, mayOperate: mayOperate)
        func sum(_ count: KeyPath<QueueCounts, Int>) -> Int {
            overview.queues.reduce(0) { $0 + $1.counts[keyPath: count] }
        }
        return Page(
            .jobs, verdict.tone, verdict.headline, refresh: 2,
            """
            <p class="lead">\(verdict.advice)</p>
            \(.facts([
                ("Ended per minute", "\(pace.perMinute(overview.workers)?.grouped ?? "counting…")"),
                ("Running", "\(sum(\.started).grouped)"), ("Waiting", "\(sum(\.queued).grouped)"),
                ("Failed", "<span class=\"\(sum(\.failed) > 0 ? "bad" : "")\">\(sum(\.failed).grouped)</span>"),
                ("Workers", "\(overview.workers.count.grouped)"),
            ]))
            \(view.failures(groups, of: sum(\.failed), sampled: sampled))
            <h2>Queues</h2>
            \(view.queues(Array(overview.queues.prefix(Self.mostRows))))\(Self.rest(of: overview.queues.count))
            <h2>Workers</h2>
            \(view.workers(Array(overview.workers.prefix(Self.mostRows))))\(Self.rest(of: overview.workers.count))
            <h2>Find a job</h2>
            <form class="row" method="get" action="/find-job"><input class="grow" name="job" required maxlength="256"
            aria-label="The job's id" placeholder="Its id"><button>Show it</button></form>
            """)
    }
}

extension JobsOverview.QueueInfo {
    /// Workers list only the parent of a subqueue.
    fileprivate var servedName: String { (try? QueueName(name))?.parent?.text ?? name }
}

/// Whether work flows, in one sentence.
struct WorkVerdict: Sendable, Hashable {
    let tone: Tone
    let headline: String
    let advice: String

    init(_ overview: JobsOverview, unserved: [RunInfo]) {
        let served = Set(overview.workers.flatMap(\.queues))
        let waiting = overview.queues.filter { $0.counts.queued > 0 }
        let failed = overview.queues.reduce(0) { $0 + $1.counts.failed }
        let stranded = waiting.first { !$0.isPaused && !served.contains($0.servedName) }
        if overview.isSuspended {
            (tone, headline) = (.bad, "All workers are suspended")
            advice = "They finish their jobs and take no others until you resume them: rq resume."
        } else if let sentence = AgentRuns.advice(onUnserved: unserved) {
            (tone, headline, advice) = (.bad, "Some runs have no worker", sentence)
        } else if let stranded {
            (tone, headline) = (.bad, "\(stranded.counts.queued.of("job")) of \(stranded.name) have no worker")
            advice = "Start one that serves this queue: holdfast worker \(stranded.servedName.shellWord)"
        } else if let paused = waiting.first(where: \.isPaused) {
            (tone, headline) = (.wait, "\(paused.name) is paused, and \(paused.counts.queued.of("job")) wait in it")
            advice = "Jobs that run continue. Resume the queue below."
        } else if failed > 0 {
            (tone, headline) = (.wait, "Work is flowing, but \(failed.of("job")) failed")
            advice = "Correct the reason, and then requeue them."
        } else {
            let isIdle = waiting.isEmpty && overview.queues.allSatisfy { $0.counts.started == 0 }
            (tone, headline) = (isIdle ? .good : .busy, isIdle ? "All work is done" : "Work is flowing")
            advice = ""
        }
    }
}
