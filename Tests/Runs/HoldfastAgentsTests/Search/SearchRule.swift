import HoldfastRedis

@testable import HoldfastAgents
@testable import HoldfastJobs
@testable import HoldfastRunStore

/// The rules that hold for a whole tree of runs, see Tests/README.md.
enum SearchRule: Sendable, Hashable { case once, cancel, budget, input, progress, truth, shutdown, fresh, limit, event }

struct SearchViolation: Sendable, CustomStringConvertible {
    let rule: SearchRule
    let description: String
}

/// The product with one protection removed. The search must find a violation of its rule.
struct SearchMutant: Sendable, CustomStringConvertible {
    /// Why a call is repeated too early after "not found".
    enum Haste { case waitsForNothing, trustsLeases }

    let description: String
    let rule: SearchRule
    /// Nil for the mutants whose workers are changed, and not a script.
    var change: (script: RedisScript, line: String, replacement: String)?
    var haste: Haste?

    static let all = [
        SearchMutant(
            description: "a lost job runs again", rule: .once,
            change: (JobScripts.repair, "elseif abandon(queue, job, worker, execution) then", "elseif false then")),
        SearchMutant(
            description: "a child hides its unknown calls", rule: .once,
            change: (
                RunScripts.append, "kind, 'at', micros, 'data', data)",
                #"kind, 'at', micros, 'data', (string.gsub(data, '"effects":%b{}', '"effects":{}')))"#
            )),
        SearchMutant(
            description: "a cancel misses children", rule: .cancel,
            change: (RunScripts.cancel, "do tree[#tree + 1] = child end", "do end")),
        SearchMutant(
            description: "a cancel misses jobs", rule: .cancel,
            change: (RunScripts.cancel, "do cancelJob(job, false) end", "do end")),
        SearchMutant(
            description: "children's tokens are not counted", rule: .budget,
            change: (RunScripts.append, "return reply('ok', used)", "return reply('ok', {})")),
        SearchMutant(
            description: "the newest run of a thread goes first", rule: .input,
            change: (RunScripts.create, "call('RPUSH', line(name), id)", "call('LPUSH', line(name), id)")),
        SearchMutant(
            description: "a child does not wake its parent", rule: .progress,
            change: (RunScripts.append, "wake(known.parent, known.first or id)", "")),
        SearchMutant(
            description: "a person's edit is dropped", rule: .truth,
            change: (
                RunScripts.decide, "write(id, 'decided', data)",
                #"write(id, 'decided', (string.gsub(data, '"arguments"', '"other"')))"#
            )),
        SearchMutant(description: "a stopping worker goes on", rule: .shutdown),
        SearchMutant(description: "a look-up does not wait for late requests", rule: .once, haste: .waitsForNothing),
        SearchMutant(description: "a lapsed lease counts as a process's end", rule: .once, haste: .trustsLeases),
    ]

    static let ofRaces = SearchMutant(
        description: "the journal forgets a call's claims", rule: .fresh,
        change: (
            RunScripts.append, "kind, 'at', micros, 'data', data)",
            #"kind, 'at', micros, 'data', (string.gsub(data, '"claims":%b[]', '"claims":["0"]')))"#
        ))

    static let ofLimits = SearchMutant(
        description: "the repeated job of a waiting run passes its gates", rule: .limit,
        change: (RunConcurrency.admit, "move(id, 'queued', 'waiting')", "return 0"))

    static let ofEvents = SearchMutant(
        description: "a run ends without looking for new events", rule: .event,
        change: (
            RunScripts.append, "if knownWakes ~= '' and wakes", "if knownWakes ~= '' and not over[status] and wakes"
        ))

    /// Loads the changed script.
    /// - Returns: its digest and that of the original, which clients exchange on their way to the server.
    func install(with client: RedisClient) async throws -> (old: String, new: String)? {
        guard let (script, line, replacement) = change else { return nil }
        guard script.source.contains(line) else { throw Unexpected("\(script.name) has no line \(line)") }
        var digests: [String] = []
        for source in [script.source, script.source.replacing(line, with: replacement)] {
            digests.append(try await client.send(RedisCommand("SCRIPT", "LOAD", RedisArgument(source))).text ?? "")
        }
        return (digests[0], digests[1])
    }
}
