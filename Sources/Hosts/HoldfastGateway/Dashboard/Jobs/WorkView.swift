import HoldfastJobs
import HoldfastRuntime

/// How queues, workers and failures look.
struct WorkView: Sendable {
    /// The jobs that a group shows.
    private static let jobsInGroup = 10

    let now: WallTime
    let mayOperate: Bool

    /// - Parameter sampled: The queues whose older failures were not read.
    func failures(_ groups: [FailureGroup], of total: Int, sampled: Set<String>) -> Markup {
        let shown: ArraySlice<FailureGroup> = groups.prefix(50)
        let count: Int = shown.reduce(0) { $0 + $1.jobs.count }
        let note: Markup = """
            <p class="quiet">These are \(count.grouped) of \(total.grouped) failures. List the others with:
            holdfast failed list QUEUE</p>
            """
        let sections: Markup = Markup(shown) { group($0, isSample: sampled.contains($0.queue)) }
        return .when(!groups.isEmpty, "<h2>Failures by reason</h2>\(.when(count < total, note))\(sections)")
    }

    private func group(_ group: FailureGroup, isSample: Bool) -> Markup {
        let newest = group.jobs[0]
        let reason = newest.reason.isEmpty ? "They give no reason" : newest.reason
        let count = group.jobs.count
        let jobs = Markup(group.jobs.prefix(Self.jobsInGroup)) { job in
            """
            <li id="failed-\(job.id)"><a href="/jobs/\(job.id.text.pathPart)">\(.cut(job.description, to: 120))</a>
            <span class="quiet">\(.ago(job.endedAt, now))</span>
            \(.when(mayOperate, .button("/jobs/\(job.id.text.pathPart)/requeue", "Requeue")))</li>
            """
        }
        let action: String = isSample ? "Requeue all with this reason" : "Requeue \(count.grouped)"
        let fields = [("reason", group.key)]
        return """
            <section class="group" id="group-\(group.queue)-\(group.key)"><div class="row">
            <span class="number bad">\(count.grouped)</span>
            <div class="grow"><h3 class="reason">\(.cut(reason, to: 300))</h3>
            <details><summary class="quiet">in \(group.queue), the last \(.ago(newest.endedAt, now))</summary>
            <ul>\(jobs)</ul>
            <p class="quiet">\(count > Self.jobsInGroup ? "and \((count - Self.jobsInGroup).grouped) more" : "")</p>
            </details></div>
            \(.when(mayOperate, .button("/queues/\(group.queue.pathPart)/requeue", action, fields)))
            </div></section>
            """
    }

    func queues(_ queues: [JobsOverview.QueueInfo]) -> Markup {
        guard !queues.isEmpty else { return .empty("No job was ever enqueued.") }
        let rows = Markup(queues) { queue in
            let counts = queue.counts
            let path = "/queues/\(queue.name.pathPart)"
            let change: Markup =
                queue.isPaused ? .button("\(path)/resume", "Resume") : .button("\(path)/pause", "Pause")
            return """
                <tr id="queue-\(queue.name)"><th scope="row"><a class="name" href="\(path)">\(queue.name)</a>
                \(.when(queue.isPaused, Tone.wait.mark("paused")))</th>
                \(.cell("Waiting", counts.queued))\(oldest(queue))\(.cell("Running", counts.started))
                \(.cell("Later", counts.scheduled + counts.deferred))\(.cell("Failed", counts.failed))
                \(.cell("Finished", counts.finished))
                <td class="end">\(.when(mayOperate, change))</td></tr>
                """
        }
        let numbers = ["Waiting", "Oldest", "Running", "Later", "Failed", "Finished"]
        return .table([.text("Queue")] + numbers.map(Markup.Column.number) + [.actions], rows)
    }

    /// How long the next job has waited. It is red when that is long.
    private func oldest(_ queue: JobsOverview.QueueInfo) -> Markup {
        guard let latency = queue.latency, queue.counts.queued > 0 else { return "<td class=\"number none\"></td>" }
        return """
            <td class="number\(latency > .seconds(300) ? " bad" : "")" data-name="Oldest">\(latency.short)</td>
            """
    }

    func workers(_ workers: [JobsOverview.WorkerInfo]) -> Markup {
        guard !workers.isEmpty else { return .empty("No worker runs. Start one with: holdfast worker") }
        let rows = Markup(workers) { worker in
            let tone: Tone = worker.state == "busy" ? .busy : worker.state == "idle" ? .good : .wait
            return """
                <tr id="worker-\(worker.name)"><th scope="row">\(.unbroken("\(worker.name)"))</th>
                \(.cell("State", tone.mark(worker.state)))\(.cell("Queues", "\(worker.queues.joined(separator: ", "))"))
                \(.cell("Running", worker.running))\(.cell("Succeeded", worker.succeeded))
                \(.cell("Failed", worker.failed))\(.cell("Seen", .ago(worker.lastHeartbeat, now)))</tr>
                """
        }
        return .table(
            [
                .text("Worker"), .text("State"), .text("Queues"), .number("Running"), .number("Succeeded"),
                .number("Failed"), .text("Seen"),
            ], rows)
    }
}
