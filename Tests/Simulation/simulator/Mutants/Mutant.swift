import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastChaos
@testable import HoldfastJobs
@testable import HoldfastLocks
@testable import HoldfastRunStore

/// The product with one protection removed. The simulation must find that a promise is broken. Those that chaos has too
/// are described with its `Mutant`.
enum Mutant: String, CaseIterable {
    case fenceOff = "fence-off"
    case releaseWithoutCompare = "release-without-compare"
    case naiveToken = "naive-token"
    case countedOut = "counted-out"
    case lineOff = "line-off"
    case rejoinAtOnce = "rejoin-at-once"
    /// A node grants and renews for a client that still counts the vote of a superseded server.
    case votesTwice = "votes-twice"
    /// A node that does not sync each write is taken for one that does, and so votes right after a restart.
    case unsyncedNodeVotes = "unsynced-node-votes"
    /// A blank server takes a place at any address.
    case anyAddress = "any-address"
    /// A superseded server never comes back by itself.
    case returnOff = "return-off"
    /// The copy of a node's disk keeps the node's identity.
    case twinsLast = "twins-last"
    /// A new cluster does not wait for old leases, or does not begin above the clock.
    case hastyInit = "hasty-init"
    case tokensFromZero = "tokens-from-zero"
    case tombstoneOff = "tombstone-off"
    /// A dependency without a record counts as finished.
    case missingCountsAsFinished = "missing-counts-as-finished"
    case restoreOff = "restore-off"
    case releaseOnce = "release-once"
    case keyOff = "key-off"
    /// A paused worker counts as dead.
    case silenceCountsAsDeath = "silence-counts-as-death"
    case twoStepClaim = "two-step-claim"
    case staleCompletion = "stale-completion"
    case ownerOff = "owner-off"
    case answerOff = "answer-off"
    case lostJobRunsAgain = "lost-job-runs-again"
    case childHidesUnknownCalls = "child-hides-unknown-calls"
    case cancelMissesChildren = "cancel-misses-children"
    case cancelMissesJobs = "cancel-misses-jobs"
    case childTokensUncounted = "child-tokens-uncounted"
    case newestRunGoesFirst = "newest-run-goes-first"
    case parentIsNotWoken = "parent-is-not-woken"
    case editIsDropped = "edit-is-dropped"
    case stoppingWorkerGoesOn = "stopping-worker-goes-on"
    /// A look-up does not wait for late requests.
    case hastyLookUp = "hasty-look-up"
    /// A lease that has lapsed counts as the end of its process.
    case lapseCountsAsEnd = "lapse-counts-as-end"
    case journalForgetsClaims = "journal-forgets-claims"
    case versionOff = "version-off"
    case claimOff = "claim-off"
    case readsOff = "reads-off"
    /// The repeated job of a waiting run passes its limits.
    case repeatedJobPassesGates = "repeated-job-passes-gates"
    /// A run ends without looking for new events.
    case endIgnoresEvents = "end-ignores-events"
    case witnessOff = "witness-off"

    /// Where it shows, and what it may break there.
    var target: (scenario: Scenario, promises: Set<Promise>) {
        switch self {
        case .silenceCountsAsDeath: (.jobs, [.jobs])
        case .fenceOff: (.locks, [.updates])
        case .releaseWithoutCompare: (.locks, [.tenures])
        case .naiveToken: (.locks, [.tokens])
        case .countedOut: (.quorums, [.leases])
        case .lineOff: (.quorums, [.order])
        case .rejoinAtOnce, .votesTwice, .unsyncedNodeVotes: (.quorums, [.tokens, .tenures])
        case .restoreOff: (.maintenance, [.leader, .progress])
        case .anyAddress, .returnOff: (.members, [.progress])
        case .twinsLast: (.members, [.tokens, .tenures])
        case .hastyInit: (.members, [.tenures])
        case .tokensFromZero: (.members, [.tokens])
        case .releaseOnce, .tombstoneOff: (.maintenance, [.freeLocks])
        case .keyOff, .twoStepClaim, .staleCompletion, .missingCountsAsFinished: (.jobs, [.jobs])
        case .ownerOff: (.bridge, [.once, .truth])
        case .answerOff: (.calls, [.once, .progress])
        case .lostJobRunsAgain, .childHidesUnknownCalls, .hastyLookUp, .lapseCountsAsEnd: (.calls, [.once])
        case .cancelMissesChildren, .cancelMissesJobs: (.calls, [.cancel])
        case .childTokensUncounted: (.calls, [.budget])
        case .newestRunGoesFirst: (.calls, [.input])
        case .parentIsNotWoken: (.calls, [.progress])
        case .editIsDropped: (.calls, [.truth])
        case .stoppingWorkerGoesOn: (.calls, [.shutdown])
        case .journalForgetsClaims, .versionOff, .claimOff, .readsOff: (.races, [.fresh])
        case .repeatedJobPassesGates: (.limits, [.limit])
        case .endIgnoresEvents: (.events, [.event])
        case .witnessOff: (.amnesia, [.once])
        }
    }

    /// The changes for a new connection. A mutant without any is made by its scenario.
    func changes() -> [ScriptChange] {
        func shared(_ mutations: [ScriptMutation]) -> [ScriptChange] {
            mutations.map { ScriptChange($0.line, $0.replacement) }
        }
        func journal(replacing pattern: String, with text: String) -> [ScriptChange] {
            let line = "kind, 'at', micros, 'data', "
            return [
                ScriptChange(
                    "\(line)data)", "\(line)(string.gsub(data, '\(pattern)', '\(text)')))", in: RunScripts.append)
            ]
        }
        return switch self {
        case .naiveToken: shared(ScriptMutation.naiveToken)
        case .countedOut: shared(ScriptMutation.countedOut)
        case .lineOff: shared(ScriptMutation.lineOff)
        case .restoreOff: shared(ScriptMutation.restoreOff)
        case .staleCompletion: shared(ScriptMutation.staleCompletion)
        case .ownerOff: shared(ScriptMutation.ownerOff)
        case .versionOff: shared(ScriptMutation.versionOff)
        case .claimOff: shared(ScriptMutation.claimOff)
        case .votesTwice: [ScriptChange("if not used or used < latest then", "if false then")]
        // Each connection has owner values of its own, so a release that is repeated on the next one frees nothing.
        case .releaseOnce: [ScriptChange(" \(LockClient.label)", " \(world.random.next())")]
        case .returnOff: [ScriptChange("'blank_since'", "'other'", in: LockScripts.awaitReturn)]
        case .tombstoneOff: [ScriptChange("':released:'", "':other:'", in: LockScripts.bury)]
        case .missingCountsAsFinished:
            [ScriptChange("return call('SISMEMBER', P .. ':hf:readers:'", "return false and call('SISMEMBER', P .. ''")]
        case .lostJobRunsAgain:
            [
                ScriptChange(
                    "elseif abandon(queue, job, worker, execution) then", "elseif false then", in: JobScripts.repair)
            ]
        case .childHidesUnknownCalls: journal(replacing: #""effects":%b{}"#, with: #""effects":{}"#)
        case .journalForgetsClaims: journal(replacing: #""claims":%b[]"#, with: #""claims":["0"]"#)
        case .cancelMissesChildren: [ScriptChange("do tree[#tree + 1] = child end", "do end", in: RunScripts.cancel)]
        case .cancelMissesJobs: [ScriptChange("do cancelJob(job, false) end", "do end", in: RunScripts.cancel)]
        case .childTokensUncounted:
            [ScriptChange("return reply('ok', used)", "return reply('ok', {})", in: RunScripts.append)]
        case .newestRunGoesFirst:
            [ScriptChange("call('RPUSH', line(name), id)", "call('LPUSH', line(name), id)", in: RunScripts.create)]
        case .parentIsNotWoken: [ScriptChange("wake(known.parent, known.first or id)", "", in: RunScripts.append)]
        case .editIsDropped:
            [
                ScriptChange(
                    "write(id, 'decided', data)",
                    #"write(id, 'decided', (string.gsub(data, '"arguments"', '"other"')))"#,
                    in: RunScripts.decide)
            ]
        case .repeatedJobPassesGates:
            [ScriptChange("move(id, 'queued', 'waiting')", "return 0", in: RunConcurrency.admit)]
        case .endIgnoresEvents:
            [
                ScriptChange(
                    "if knownWakes ~= '' and wakes", "if knownWakes ~= '' and not over[status] and wakes",
                    in: RunScripts.append)
            ]
        case .fenceOff, .releaseWithoutCompare, .rejoinAtOnce, .keyOff, .twoStepClaim, .answerOff,
            .stoppingWorkerGoesOn, .unsyncedNodeVotes, .hastyLookUp, .lapseCountsAsEnd, .readsOff, .witnessOff,
            .anyAddress, .twinsLast, .hastyInit, .tokensFromZero, .silenceCountsAsDeath:
            []
        }
    }
}
