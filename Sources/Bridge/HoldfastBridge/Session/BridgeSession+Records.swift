import HoldfastAgents
import HoldfastRuntime
import HoldfastWorkflows

/// The records of runs: finding, copying and deleting them.
extension BridgeSession {
    private static let longestPage: Int64 = 1000

    func findRuns(_ fields: Fields) async throws -> JSONValue {
        let limit: Int64 = try fields.optionalInteger("limit") ?? 100
        guard (1...Self.longestPage).contains(limit) else {
            throw BridgeError(.invalid, "limit must be 1 to \(Self.longestPage): read further runs page by page")
        }
        let (filter, runs): (RunFilter, AgentRuns) = (try fields.runFilter(), try await servers.runs())
        var (found, next): ([ListedRun], String?) = ([], try fields.optionalText("before"))
        // A page of the index may be short or empty, which a client would take for the end of the list.
        repeat {
            let page: RunPage = try await runs.find(filter, before: next, limit: Int(limit) - found.count)
            (found, next) = (found + page.runs, page.next)
        } while next != nil && found.count < limit
        return ["runs": .array(found.map(\.report)), "next": .text(next)]
    }

    func countRuns(_ fields: Fields) async throws -> JSONValue {
        .integer(Int64(try await servers.runs().count(try fields.runFilter())))
    }

    func forkRun(_ fields: Fields) async throws -> JSONValue {
        let runs: AgentRuns = try await servers.runs()
        var request: RunRequest = try await runs.fork(
            try fields.text("run"), at: Int(try fields.integer("at")), saying: try fields.optionalText("say")
        ).request
        request.context.secrets.merge(try fields.textsByName("secrets")) { $1 }
        return .string(try await runs.start(request, id: try fields.optionalText("copy"), by: person).id)
    }

    func deleteRun(_ fields: Fields) async throws -> JSONValue {
        do { try await servers.runs().delete(try fields.text("run")) } catch RunError.notFound { return .bool(false) }
        return .bool(true)
    }

    func unfinishedRuns(_ fields: Fields) async throws -> JSONValue {
        let effects = try await servers.runs().effects
        if let run = try fields.optionalText("run") {
            return .array(try await effects.unfinished(of: run).map { [$0.json] } ?? [])
        }
        return .array(try await effects.unfinished(limit: Int(Self.longestPage)).map(\.json))
    }

    func erase(_ fields: Fields) async throws -> JSONValue {
        let context: [String: String] = try fields.textsByName("context")
        let owner: RunOwner
        switch (context.first, try fields.optionalText("thread")) {
        case (let pair?, nil) where context.count == 1 && !pair.value.isEmpty:
            owner = .context(name: pair.key, value: pair.value)
        case (nil, let thread?) where !thread.isEmpty: owner = .thread(thread)
        default: throw BridgeError(.invalid, "give either a thread, or a context with one value that is not empty")
        }
        let erasure: Erasure = try await servers.erase(
            servers.runs(), owner, fields.texts("memory"), fields.flag("force"),
            fields.span("patience") ?? .seconds(30), person)
        if let complaint = erasure.complaint { throw RunError.wrongState(complaint) }
        return [
            "runs": .integer(Int64(erasure.runs)), "threads": .integer(Int64(erasure.threads)),
            "jobs": .integer(Int64(erasure.jobs)), "schedules": .integer(Int64(erasure.schedules)),
            "facts": .integer(Int64(erasure.facts)), "active": .array(erasure.active.map(JSONValue.string)),
            "missing_libraries": .array(erasure.missingLibraries.map(JSONValue.string)),
            "unrewritten": .object(erasure.unrewritten.mapValues(JSONValue.string)),
            "cancelled": .object(erasure.cancelled.mapValues { JSONValue.texts($0) }),
        ]
    }
}

extension Fields {
    fileprivate func runFilter() throws(BridgeError) -> RunFilter {
        var filter: RunFilter = RunFilter()
        for name in try texts("statuses") {
            guard let status = RunStatus(rawValue: name) else {
                let known: String = RunStatus.allCases.map(\.rawValue).joined(separator: ", ")
                throw BridgeError(.invalid, "\(name) is no status of a run: use one of \(known)")
            }
            filter.statuses.insert(status)
        }
        (filter.agents, filter.text) = (try texts("names"), try optionalText("search"))
        (filter.labels, filter.context) = (try textsByName("labels"), try textsByName("context"))
        (filter.thread, filter.parent) = (try optionalText("thread"), try optionalText("parent"))
        (filter.since, filter.until) = (try time("since"), try time("until"))
        return filter
    }

    /// A time that is given in seconds since 1970.
    func time(_ name: String) throws(BridgeError) -> WallTime? {
        guard let value = self[name] else { return nil }
        guard let seconds = value.double, abs(seconds) < 1e12 else {
            throw BridgeError(.invalid, "\(name) must be a time in seconds since 1970")
        }
        return WallTime(microseconds: Int64((max(0, seconds) * 1e6).rounded()))
    }
}

extension ListedRun {
    fileprivate var report: JSONValue {
        [
            "id": .string(info.id), "name": .string(info.agent), "status": .string(info.status.rawValue),
            "thread": .text(info.thread), "parent": .text(info.parent), "task": .string(task),
            "labels": .object(labels.mapValues(JSONValue.string)), "started_by": .text(startedBy),
            "created": .number(info.created.seconds), "updated": .number(info.updated.seconds),
            "cost": cost.map(JSONValue.number) ?? .null, "reason": .text(reason),
            "unfinished": .integer(Int64(unfinished ?? 0)),
        ]
    }
}
