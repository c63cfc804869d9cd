package import HoldfastRedis
package import HoldfastTerminal

/// The diagnosis of a store as people read it.
extension StoreDiagnosis {
    /// A table of the servers, and what the set-up promises.
    package func summary(_ palette: Palette) -> [String] {
        var table: Table = Table(["STORE", "SERVER", "STATE"])
        for shard in [self] + (shards ?? []) { shard.addServers(to: &table) }
        for sentinel in sentinels {
            let state: Table.Cell = sentinel.primary.map { Table.Cell("names \($0)") } ?? Table.Cell("no answer", .red)
            table.add(["sentinel", "\(sentinel.server)", state])
        }
        return table.lines(palette) + ["", "With this store \(promise.sentence)."]
    }

    private func addServers(to table: inout Table) {
        let settings: [String] = [version.map { "version \($0)" }, fsync.map { "appendfsync \($0)" }].compactMap(\.self)
        let state: String = settings.isEmpty ? "answers" : settings.joined(separator: ", ")
        table.add(["primary", "\(server)", failure == nil ? Table.Cell(state, .green) : Table.Cell("no answer", .red)])
        for replica in replicas {
            let state: Table.Cell =
                replica.isOnline ? Table.Cell("lag \(replica.lagSeconds) s") : Table.Cell("loading", .yellow)
            table.add(["replica", "\(replica.server)", state])
        }
    }

    package func problemLines(_ palette: Palette) -> [String] {
        problems.flatMap { problem in
            let severity: String = problem.isError ? Style.red("error", palette) : Style.yellow("warning", palette)
            let subject: String = shards?.isEmpty == false ? "store" : "store (\(server.visible))"
            return ["\(severity) \(subject): \(problem.what.visible)", "  do:  \(problem.remedy)"]
        }
    }
}
