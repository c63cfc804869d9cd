import ArgumentParser
import Foundation
import HoldfastAgents

/// `holdfast agent export`
struct AgentExport: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "export", abstract: "Print runs with all their steps, as one line of JSON each.",
        discussion: """
            A line has the fields of 'holdfast agent show --json', and the run's attachments in Base64. It has no \
            secrets. Without --state, it prints ended runs. The runs that changed last come first, and all stay in the \
            store. 'holdfast agent delete --export' exports runs and deletes them.

            Examples:
              holdfast agent export --since 2026-01-30 --until 2026-01-31 > runs.jsonl
              holdfast agent export --agent clerk --state failed | jq .run
              holdfast agent export --state waiting > waiting.jsonl
            """)

    @OptionGroup var selection: RunFilterOptions
    @OptionGroup var connection: ConnectionOptions

    func run() async throws {
        var filter: RunFilter = try selection.filter()
        if filter.statuses.isEmpty { filter.statuses = Set(RunStatus.allCases.filter(\.isOver)) }
        try await connection.withAgentRuns { [filter] runs in
            try await runs.eachPage(of: filter) { page in
                for listed in page {
                    if let run = try await runs.export(listed) { try Output.standard.line(try run.line()) }
                }
            }
        }
    }
}

extension ExportedRun {
    func line() throws -> String {
        var members: [String: JSONValue] = try RunRow.json(run, entries).object ?? [:]
        if !attachments.isEmpty {
            members["attachments"] = .object(attachments.mapValues { .string(Data($0).base64EncodedString()) })
        }
        if !checkpoints.isEmpty {
            members["checkpoints"] = .object(checkpoints.mapValues { .object($0.mapValues { .string($0) }) })
        }
        return JSONValue.object(members).text.visibleJSON
    }
}

extension AgentRuns {
    /// Hands over all runs that match, those that changed last first. `body` may delete them.
    func eachPage(of filter: RunFilter, _ body: ([ListedRun]) async throws -> Void) async throws {
        var cursor: String?
        repeat {
            let page: RunPage = try await find(filter, before: cursor, limit: 200)
            try await body(page.runs)
            cursor = page.next
        } while cursor != nil
    }
}
