import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// A question with what a person needs to know beside it.
package struct OpenApproval: Sendable, Hashable {
    package let approval: RunApproval
    package let run: ListedRun
    /// The answers so far, if several people must agree.
    package let votes: [RunDecision]
}

/// A part of the list of open questions.
package struct ApprovalPage: Sendable, Hashable {
    /// The oldest come first.
    package var open: [OpenApproval]
    /// The matches on all pages.
    package var count: Int
    /// Where the next page begins. Nil on the last page.
    package var next: String?

    package static let empty: ApprovalPage = ApprovalPage(open: [], count: 0, next: nil)
}

extension AgentRuns {
    /// The run that a question or a call with this id belongs to. Nil for another text.
    package static func run(ofCall id: String) -> String? { parts(id)?.run }

    /// A filter looks at so many questions of each partition, the oldest.
    package static let mostFilteredApprovals: Int = 10_000

    /// The open questions of the runs that match a filter.
    /// - Parameters:
    ///   - run: Limits the list to the questions of this run and of the runs below it.
    ///   - after: ``ApprovalPage/next`` of the previous page.
    ///   - limit: 0 only counts them.
    package func approvals(
        matching filter: RunFilter, of run: String? = nil, tool: String? = nil, after: String? = nil, limit: Int
    ) async throws(RunError) -> ApprovalPage {
        var cursor: IndexPlace?
        if let after { cursor = try IndexPlace(after) }
        let time: Int64 = cursor?.score ?? 0
        let parts: [RunStore] = if let run { [try await store.holding(run)] } else { await store.partitions.readable() }
        let found: [(places: [IndexPlace], count: Int)] = try await parts.concurrentMap { part throws(RunError) in
            if filter == RunFilter(), run == nil, tool == nil {
                return try await part.questionPlaces(from: time, limit: limit + 1)
            }
            return try await part.questionPlaces(matching: filter, of: run, tool: tool)
        }
        let rest: [IndexPlace] = found.flatMap(\.places).filter { place in cursor.map { place > $0 } ?? true }.sorted()
        let shown: Set<IndexPlace> = Set(rest.prefix(limit))
        let open: [[OpenApproval]] = try await Array(zip(parts, found)).concurrentMap { part, own throws(RunError) in
            try await part.describe(try await part.questions(own.places.filter(shown.contains).map(\.id)))
        }
        return ApprovalPage(
            open: open.joined().ordered(like: rest.prefix(limit).map(\.id), by: \.approval.call),
            count: found.map(\.count).reduce(0, +), next: rest.count > limit ? shown.max()?.text : nil)
    }

    /// Adds the run and the votes to each question. One whose run is gone is left out.
    package func describe(_ approvals: [RunApproval]) async throws(RunError) -> [OpenApproval] {
        // The questions of one run need no other shard.
        if let run = approvals.first?.run, approvals.allSatisfy({ $0.run == run }) {
            return try await store.holding(run).describe(approvals)
        }
        return try await store.partitions.gather { part throws(RunError) in try await part.describe(approvals) }
            .joined().ordered(like: approvals.map(\.id), by: \.approval.id)
    }
}

extension RunStore {
    fileprivate func describe(_ approvals: [RunApproval]) async throws(RunError) -> [OpenApproval] {
        let runs: [String: ListedRun] = Dictionary(
            try await listed(Array(Set(approvals.map(\.run)))).map { ($0.info.id, $0) }
        ) { first, _ in first }
        let votes: [RedisReply] = try await read(
            all: approvals.map { RedisCommand("HGET", RedisArgument(recordKey($0.run)), $0.votesField) })
        var described: [OpenApproval] = []
        for (approval, stored) in zip(approvals, votes) {
            guard let run = runs[approval.run] else { continue }
            described.append(
                OpenApproval(approval: approval, run: run, votes: try self.votes(in: stored, of: approval.run)))
        }
        return described
    }

    /// The newest question about each of these calls, open or not.
    func questions(_ ids: [String]) async throws(RunError) -> [RunApproval] {
        let calls: [(run: String, place: CallPlace)] = ids.compactMap(AgentRuns.parts)
        let numbers: [RedisReply] = try await read(
            all: calls.map {
                RedisCommand("HGET", RedisArgument(recordKey($0.run)), RedisArgument("asked:\($0.place)"))
            })
        let entries: [RedisReply] = try await read(
            all: zip(calls, numbers).map { call, number in
                let id: RedisArgument = RedisArgument("\(number.text ?? "0")-0")
                return RedisCommand("XRANGE", RedisArgument(key(.journal, call.run)), id, id)
            })
        var found: [RunApproval] = []
        for (call, reply) in zip(calls, entries) {
            guard let first = reply.array?.first else { continue }
            if let approval = RunApproval(try RunEntry(first, of: call.run, cipher), of: call.run) {
                found.append(approval)
            }
        }
        return found
    }

    private var approvalsKey: RedisArgument { RedisArgument("\(keys.prefix):hf:approvals") }

    /// - Returns: all questions of this millisecond and the next ones after it, and the number of all questions.
    func questionPlaces(from time: Int64, limit: Int) async throws(RunError) -> ([IndexPlace], Int) {
        let replies: [RedisReply] = try await read(all: [
            RedisCommand("ZRANGEBYSCORE", approvalsKey, RedisArgument(time), RedisArgument(time), "WITHSCORES"),
            RedisCommand(
                "ZRANGEBYSCORE", approvalsKey, RedisArgument("(\(time)"), "+inf", "WITHSCORES", "LIMIT", 0,
                RedisArgument(limit)), RedisCommand("ZCARD", approvalsKey),
        ])
        return (replies.prefix(2).flatMap(IndexPlace.all), Int(replies[2].integer ?? 0))
    }

    /// The open questions of a run and of the runs below it, the oldest first. It searches from the smaller side.
    func questionPlaces(of run: String) async throws(RunError) -> [IndexPlace] {
        let counts: [Int64] = try await read(all: [
            RedisCommand("ZCARD", approvalsKey), RedisCommand("SCARD", RedisArgument(key(.children, run))),
        ]).map { $0.integer ?? 0 }
        if counts[0] == 0 { return [] }
        if counts[0] <= counts[1] {
            let all: [IndexPlace] = try await questionPlaces(from: 0, limit: .max).0
            let tree = try await members(ofTree: run, among: Set(all.compactMap { AgentRuns.run(ofCall: $0.id) }))
            return all.filter { AgentRuns.run(ofCall: $0.id).map(tree.contains) == true }
        }
        let runs: [String] = counts[1] == 0 ? [run] : try await tree(of: run).sorted()
        // With this count, one call scans a whole record.
        let scans: [RedisReply] = try await read(
            all: runs.map {
                RedisCommand("HSCAN", RedisArgument(recordKey($0)), 0, "MATCH", "ask:*", "COUNT", 100_000_000)
            })
        let ids: [String] = zip(runs, scans).flatMap { run, scan in
            let fields: [String] = (scan.array?.last?.array ?? []).map { $0.text ?? "" }
            return zip(fields, fields.dropFirst()).filter { $1 == "open" }.map {
                "\(run):\($0.0.dropFirst("ask:".count))"
            }
        }
        if ids.isEmpty { return [] }
        let scores = try await send(RedisCommand("ZMSCORE", arguments: [approvalsKey] + ids.map { RedisArgument($0) }))
        return zip(ids, scores.array ?? []).compactMap { id, score in
            score.text.flatMap(Double.init).map { IndexPlace(score: Int64($0), id: id) }
        }.sorted()
    }

    fileprivate func questionPlaces(
        matching filter: RunFilter, of run: String?, tool: String?
    ) async throws(RunError) -> ([IndexPlace], Int) {
        var places: [IndexPlace] =
            if let run { try await questionPlaces(of: run) } else {
                try await questionPlaces(from: 0, limit: AgentRuns.mostFilteredApprovals).0
            }
        func owner(_ place: IndexPlace) -> String { AgentRuns.parts(place.id)?.run ?? "" }
        let runs: Set<String> = Set(
            try await listed(Array(Set(places.map(owner)))).filter(filter.matches).map(\.info.id))
        places.removeAll { !runs.contains(owner($0)) }
        if let tool {
            let ids: Set<String> = Set(
                try await questions(places.map(\.id)).filter { $0.question.tool == tool }.map(\.call))
            places.removeAll { !ids.contains($0.id) }
        }
        return (places, places.count)
    }
}
