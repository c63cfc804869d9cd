import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastChaos
@testable import HoldfastJobs
@testable import HoldfastRunStore

/// Runs a tree of agents and workflows to its end. It answers questions and starts slow jobs when nothing else happens.
struct SearchTrial: Sendable {
    private let site: RunSite
    private let outside: SearchWorld

    init(_ main: Machine) throws {
        site = try RunSite(main)
        outside = SearchWorld(site.runs)
    }

    private var runs: AgentRuns { site.runs }

    func run() async throws {
        world.tell("\(outside.plan)")
        try await runs.start(outside.plan.root.name, SearchWorld.root, id: SearchWorld.root, thread: "t")
        let (fleet, nemesis) = site.startWorkers(faults: [.kill, .pause, .reset, .delay, .cut], work)
        try await supervise(fleet, nemesis)
        try await SearchAudit(outside: outside).check()
    }

    @Sendable private func work(_ process: WorkerProcess) async throws {
        var runs = AgentRuns(process.client)
        runs.processes = outside.watch(for: process)
        let cast = SearchCast(outside: outside, process: process, runs: runs)
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, names: [], observe: { _, _ in }, performer: { try cast.performer(named: $0.agent) })
        for intent in outside.plan.root.family.flatMap(\.intents) {
            handlers.register(intent.name) { (_: SearchCast.Arguments, context: JobContext) in
                try await outside.deliver(intent, key: context.jobID.text, on: process)
            }
        }
        if world.mutant == .answerOff { try? await LostAnswer(runs).strike(SearchWorld.root) }
        try await process.run(handlers)
    }

    private func supervise(_ fleet: Fleet, _ nemesis: Nemesis) async throws {
        var mayCancel = outside.plan.cancelsWhenIdle
        var mayResume = outside.plan.isResumed
        while true {
            // A worker that was paused may still send a request, so a careful person waits for it.
            let wasQuiet = nemesis.isCalm && outside.requestCount == 0
            let census = try await site.advance()
            guard wasQuiet, !census.isBusy, nemesis.isCalm, outside.requestCount == 0 else { continue }
            if mayCancel, census.hasLiveRuns, census.hasSlowJobs || census.hasQuestions {
                mayCancel = false
                world.tell("all workers die, and a person cancels the tree")
                for machine in fleet.members { machine.kill() }
                outside.isFrozen = try await runs.cancel(SearchWorld.root)
            }
            if census.hasQuestions { try await answer() }
            if census.hasSlowJobs, !census.hasQuestions || outside.isFrozen { try await startSlowJobs() }
            if census.hasQuestions || census.hasSlowJobs { continue }
            if census.hasLiveRuns {
                return world.violate(
                    .progress, "\(try await runs.list([.waiting, .pending]).map(\.id)) wait for nothing")
            }
            guard mayResume, !outside.hasFollowUps, let root = try await runs.info(SearchWorld.root),
                root.status == .failed || root.status == .cancelled
            else { return }
            mayResume = false
            outside.isFrozen = false
            world.reach("resumed")
            world.tell("a person resumes the root")
            try await runs.reopen(SearchWorld.root)
        }
    }

    private func answer() async throws {
        let open = try await runs.approvals()
        let shown = try await runs.approvals(of: SearchWorld.root)
        for approval in open where !shown.contains(approval) {
            if try await runs.store.first.isCancelled(approval.run) { continue }
            if try await runs.approvals().contains(approval) {
                world.violate(.progress, "the root does not show the question \(approval.id)")
            }
        }
        for approval in open { try await outside.answer(approval) }
    }

    private func startSlowJobs() async throws {
        let key: RedisArgument = "rq:scheduled:jobs"
        try await runs.client.send(RedisCommand("ZUNIONSTORE", key, 1, key, "WEIGHTS", 0))
        _ = try await runs.client.run(JobScripts.promote, keys: [], arguments: ["rq", 100, "jobs"])
    }
}
