import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import Hummingbird

/// The pages of queues and jobs, and what an operator does there.
extension Dashboard {
    /// The waiting jobs that the page of a queue shows.
    private static let mostWaiting = 50

    var jobEndpoints: [Endpoint] {
        [
            page("/jobs", "The queues, the workers and the failures.", work),
            Endpoint(
                .get, "/find-job", .read, group: nil, "Finds a job by its id.",
                parameters: [.init(name: "job", schema: .string(length: 1...256), isRequired: true)], answers: []
            ) { call in Response(local: "/jobs/\((call.text("job") ?? "").pathPart)") },
            page(
                "/jobs/{job}", "A job.", parameters: [.init(name: "whole", schema: .boolean(default: false))], job),
            page("/queues/{queue}", "A queue.", queue),
            form("/jobs/{job}/requeue", .operate, "Enqueues a failed job again.", back: "/jobs") { call, _ in
                try await services.jobs.requeue(JobID(existing: call["job"]))
            },
            form("/jobs/{job}/cancel", .operate, "Cancels a job that waits.", back: "/jobs") { call, _ in
                try await services.jobs.cancel(JobID(existing: call["job"]))
            },
            form("/jobs/{job}/stop", .operate, "Stops a job that runs.", back: "/jobs") { call, _ in
                try await services.jobs.stop(JobID(existing: call["job"]))
            },
            form("/queues/{queue}/pause", .operate, "Pauses a queue.", back: "/jobs") { call, _ in
                try await services.jobs.pause(QueueName(call["queue"]))
            },
            form("/queues/{queue}/resume", .operate, "Resumes a queue.", back: "/jobs") { call, _ in
                try await services.jobs.resume(QueueName(call["queue"]))
            },
            form(
                "/queues/{queue}/requeue", .operate, "Enqueues failed jobs again: those with one reason, or all.",
                back: "/jobs", requeue),
        ]
    }

    @Sendable private func requeue(_ call: Call, _ form: Form) async throws {
        let queue = try QueueName(call["queue"])
        let reason: String = form["reason"]
        try await services.jobs.requeueFailed(
            queue, only: reason.isEmpty ? nil : { FailureGroup.key(of: $0.reason) == reason })
    }

    @Sendable private func queue(_ call: Call) async throws -> Page {
        let name = try QueueName(call["queue"])
        let queue = Queue(name, client: services.store, keys: services.keys)
        let counts = try await queue.counts()
        let mayOperate = call.caller.scopes.contains(.operate)
        let now = services.runtime.wallTime
        var rows: [Markup] = []
        for id in try await queue.waiting(limit: Self.mostWaiting) {
            guard let job = try await queue.fetch(id) else { continue }
            let path = "/jobs/\(id.text.pathPart)"
            rows.append(
                """
                <tr id="job-\(id)"><th scope="row"><a href="\(path)">\(.cut(job.description, to: 160))</a></th>
                \(.cell("Enqueued", .ago(job.enqueuedAt, now)))
                <td class="end">\(.when(mayOperate, .button("\(path)/cancel", "Cancel")))</td></tr>
                """)
        }
        let table: Markup = .table([.text("Job"), .text("Enqueued"), .actions], Markup(rows))
        let all: Markup = .button(
            "/queues/\(name.text.pathPart)/requeue", "Requeue all \(counts.failed.grouped) failed jobs")
        return Page(
            .jobs, .none, "\(counts.queued.of("job")) \(counts.queued == 1 ? "waits" : "wait") in \(name)", refresh: 2,
            """
            <p class="lead"><a href="/jobs">All queues</a></p>
            \(.facts([
                ("Running", "\(counts.started.grouped)"), ("Later", "\((counts.scheduled + counts.deferred).grouped)"),
                ("Finished", "\(counts.finished.grouped)"), ("Failed", "\(counts.failed.grouped)"),
            ]))
            <p>\(.when(mayOperate && counts.failed > 0, all))</p>
            <h2>Next</h2>
            \(rows.isEmpty ? .empty("The queue is empty.") : table)
            <p class="quiet">\(counts.queued > Self.mostWaiting ? "These are the first \(Self.mostWaiting)." : "")</p>
            """)
    }
}
