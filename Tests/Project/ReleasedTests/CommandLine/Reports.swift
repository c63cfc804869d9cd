import HoldfastAgents

extension Interface {
    /// The answers of `holdfast … --json` about a sample: commands are places, the fields of their answers are lines.
    init(reportsOn sample: Sample) async throws {
        let (nodes, store) = (sample.nodesOption, sample.storeOption)
        let jobs = ["finished", "failed", "waiting", "dependent"].map { "job show \($0)" }
        for command in ["info", "failed list reports", "cron list", "limits", "queue list"] + jobs {
            try await add(reportOf: command, store)
        }
        for command in ["locks list", "cluster doctor"] { try await add(reportOf: command, nodes) }
        try await add(reportOf: "cluster status", ["--dir", "\(sample.directory)/cluster"])
    }

    /// The same for a sample of agents.
    init(reportsOnAgents sample: Sample) async throws {
        let runs = ["completed", "child:1:0", "chat-1"].map { "agent show \($0)" }
        for command in ["agent list --limit 100", "agent approvals"] + runs {
            try await add(reportOf: command, sample.storeOption)
        }
        for command in ["status", "status manuals", "search manuals descale --words-only"] {
            try await add(reportOf: "documents \(command)", ["--library", sample.libraryPath])
        }
    }

    private mutating func add(reportOf line: String, _ options: [String]) async throws {
        let words = line.split(separator: " ").map(String.init)
        let text = try await BuiltModules.output(of: words + options + ["--json"], status: nil)
        // One place for all jobs, and one for all runs.
        add(Self.fields(of: try JSONValue(text: text)), at: words.prefix(2).joined(separator: " "))
    }

    /// The fields of a JSON value by their paths, such as `queues[].name: text`.
    static func fields(of value: JSONValue, _ path: String = "") -> [String] {
        switch value {
        case .object(let members):
            members.flatMap { fields(of: $0.value, path.isEmpty ? $0.key : "\(path).\($0.key)") }
        case .array(let elements): elements.flatMap { fields(of: $0, "\(path)[]") }
        case .null: []
        case .string: ["\(path): text"]
        case .bool: ["\(path): true or false"]
        case .integer, .number: ["\(path): number"]
        }
    }
}
